# The files that a page of the manual prints. Source it after tap.sh.
# shellcheck shell=sh

# page_files PAGE: writes each literal block that follows a comment `.\" file: NAME` to NAME.
page_files() {
	awk '
		/^[.]\\" file: / { name = $3 }
		/^[.]Bd/ { inside = name != ""; next }
		/^[.]Ed/ { inside = 0; name = "" }
		inside { gsub(/\\e/, "\\"); print >name }' "$top/man/$1"
}
