// The functions after glibc 2.34 that Debian 12's libraries call. scripts/dist has this library loaded after the C library, so
// it is used only where that lacks them.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <link.h>
#include <stdint.h>
#include <stdlib.h>
#include <unistd.h>

void arc4random_buf(void* buffer, size_t size) {
  constexpr size_t piece_max = 256;  // of getentropy()
  for (size_t done = 0; done < size; done += piece_max)
    if (getentropy((char*)buffer + done, size - done < piece_max ? size - done : piece_max) != 0) abort();
}

uint32_t arc4random(void) {
  uint32_t number = 0;
  arc4random_buf(&number, sizeof number);
  return number;
}

struct search {
  const char* address;
  struct dl_find_object* result;
};

static int search_object(struct dl_phdr_info* object, size_t, void* data) {
  const struct search* search = data;
  bool contains = false;
  *search->result = (struct dl_find_object){};
  for (int i = 0; i < object->dlpi_phnum; ++i) {
    const ElfW(Phdr)* segment = &object->dlpi_phdr[i];
    char* start = (char*)(object->dlpi_addr + segment->p_vaddr);  // NOLINT(performance-no-int-to-ptr): ELF gives numbers
    if (segment->p_type == PT_GNU_EH_FRAME) search->result->dlfo_eh_frame = start;
    if (segment->p_type == PT_LOAD && search->address >= start && search->address < start + segment->p_memsz) contains = true;
  }
  return contains;
}

// For the unwinder of exceptions, which reads only dlfo_eh_frame.
int _dl_find_object(void* address, struct dl_find_object* result) {
  struct search search = {address, result};
  return dl_iterate_phdr(search_object, &search) != 0 ? 0 : -1;
}
