/** The built-in StorageClass with a replica and automatic failover. It is the default in the bound namespaces of a site with two full peers. */
export const protectedClassName = 'skein-protected'

/**
 * On a `copied` StorageClass, with the value `true`: a new volume is `mirrored` if its servers support that. It is not a
 * parameter, because release 0.3.0 refuses a class with an unknown parameter.
 */
export const preferMirrorAnnotation = 'skein.local/prefer-mirror'
