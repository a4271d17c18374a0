export interface FileSystem {
  /** `MAJOR:MINOR`. */
  device: string
  /** Where it was mounted first. */
  path: string
  /** It was mounted read-write, and the kernel has made it read-only. */
  isForcedReadOnly: boolean
}

const writableTypes = ['ext2', 'ext3', 'ext4', 'xfs', 'btrfs', 'f2fs', 'vfat']

/** The file systems on disks in /proc/self/mountinfo (proc_pid_mountinfo(5)), each once. Pure. */
export function fileSystemsOf(mountInfo: string): FileSystem[] {
  const found = new Map<string, FileSystem>()
  for (const line of mountInfo.split('\n')) {
    const [ofMount = '', ofSuperblock = ''] = line.split(' - ')
    const [, , device = '', , path = '', mountOptions = ''] = ofMount.split(' ')
    const [type = '', , options = ''] = ofSuperblock.split(' ')
    if (!writableTypes.includes(type) || found.has(device)) continue
    // A manual remount also changes the mount's options. The kernel changes only the superblock's, where newer ext4
    // uses `emergency_ro` or `shutdown`.
    const isStopped = options.split(',').some((option) => ['ro', 'emergency_ro', 'shutdown'].includes(option))
    found.set(device, {
      device,
      path: path.replaceAll('\\040', ' '),
      isForcedReadOnly: isStopped && mountOptions.startsWith('rw'),
    })
  }
  return [...found.values()]
}
