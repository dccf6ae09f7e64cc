// Resets the processor's vector state, which is necessary after each call of ISA-L.
#pragma once

namespace ddb::codec {

/// ISA-L 2.30 returns with the upper halves of the vector registers in use, against the convention for x86-64. From then on a
/// recent Intel processor stalls whenever the thread changes between SSE and AVX instructions, as it does for each memcpy():
/// code that copies short strings runs five times as slowly. Any thread.
inline void clear_vector_state() {
#ifdef __x86_64__
  if (!__builtin_cpu_supports("avx")) return;
  // The compiler may use AVX itself, and must not keep a value in these registers.
  __asm__ volatile("vzeroupper"
                   :
                   :
                   : "xmm0", "xmm1", "xmm2", "xmm3", "xmm4", "xmm5", "xmm6", "xmm7", "xmm8", "xmm9", "xmm10", "xmm11", "xmm12",
                     "xmm13", "xmm14", "xmm15");
#endif
}

}  // namespace ddb::codec
