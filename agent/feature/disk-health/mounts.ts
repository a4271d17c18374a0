export interface FileSystem {
  /** `MAJOR:MINOR`. */
  device: string
  /** Where it was mounted first. */
  path: string
  /** It was mounted to be written, and the kernel has ended that. */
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
    // A person's remount changes the mount too; the kernel's only the superblock, where newer ext4 has words of its own for it.
    const isStopped = options.split(',').some((option) => ['ro', 'emergency_ro', 'shutdown'].includes(option))
    found.set(device, {
      device,
      path: path.replaceAll('\\040', ' '),
      isForcedReadOnly: isStopped && mountOptions.startsWith('rw'),
    })
  }
  return [...found.values()]
}
