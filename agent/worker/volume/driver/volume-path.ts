/** A volume's location on the host. */
export interface VolumePath {
  path: string
  readOnly: boolean
  /** A device, for `volumeDevices`. */
  isBlock?: boolean
  /** Its server may be unreachable: see `requireResponsive`. */
  isRemote?: boolean
}
