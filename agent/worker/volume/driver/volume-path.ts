/** Where a volume lies on the host. */
export interface VolumePath {
  path: string
  readOnly: boolean
  /** A device, for `volumeDevices`. */
  isBlock?: boolean
  /** Its server may be gone: see `requireResponsive`. */
  isRemote?: boolean
}
