/** A volume's location on the host. */
export interface VolumePath {
  path: string
  readOnly: boolean
  /** A device, for `volumeDevices`. */
  isBlock?: boolean
  /** Its server may be unreachable: see `requireResponsive`. */
  isRemote?: boolean
  /** A `copied` or `mirrored` volume. */
  isReplicated?: boolean
  /** The top directory of a replicated volume's image. Throws if this node cannot write the volume at this moment. */
  imageTop?(): string
  csiDriver?: string
  /** Containers see the host's later mounts below it, unless they set `mountPropagation`. */
  followsHost?: boolean
  /** For a volume that is limited to a part of its file system. */
  usage?(): Promise<VolumeUsage | undefined>
}

export interface VolumeUsage {
  capacityBytes: number
  usedBytes: number
}
