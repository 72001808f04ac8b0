// Copies of files, by calls that Swift doesn't see. A copy returns -1 and sets errno if it fails.

// Copies a regular file to a new one, without its holes. `cp` would also copy space that is only reserved.
int cfiles_copy_data(const char *source, const char *target);

// Gives an older copy the size of a regular file, and its bytes from `start` up to `end`.
int cfiles_copy_part(const char *source, const char *target, long start, long end);

// Gives a file or folder the owner, mode, times and extended attributes of another.
int cfiles_copy_attributes(const char *source, const char *target);

// Copies the first `most` sectors in which a file differs from its older copy, and returns how many differed.
long cfiles_copy_changes(const char *source, const char *target, long sector_bytes, long most);

// Searches a regular file for up to 64 short texts, each of which ends with a zero. Sets a bit for each one that it has.
// A log may put the header of a page within a text.
unsigned long cfiles_find(const char *path, const char *texts, int count);

// When a file was created, in nanoseconds since 1970; 0 if the file system doesn't say.
long cfiles_birth(const char *path);

// Whether chattr(1) has made the changes of a file or a folder synchronous.
_Bool cfiles_is_synchronous(const char *path);
