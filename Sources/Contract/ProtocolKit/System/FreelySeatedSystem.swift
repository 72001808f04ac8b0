/// A system whose clients may prefer any member, although it names their seats for a load.
package protocol FreelySeatedSystem {}
