/** The Debian systems of virtual machines. */

import { existsSync, mkdirSync, renameSync } from 'node:fs'
import { join } from 'node:path'
import { cacheDirectory } from '../../scripts/debian/fetch.ts'
import { machineMirrors } from '../../scripts/debian/suite.ts'
import { output } from './command.ts'

const basePackages = [
  'linux-image-amd64',
  'initramfs-tools',
  'systemd-sysv',
  'dbus',
  'udev',
  'kmod',
  'iproute2',
  'nftables',
  'procps',
  'libseccomp2',
  'apparmor',
  'busybox',
]

/** The operating systems that a machine can have, by Debian's name of the release, and their packages. */
const systems = {
  bookworm: [...basePackages, 'nfs-kernel-server'],
  trixie: [...basePackages, 'firewalld', 'fail2ban', 'python3-systemd'],
}

export type System = keyof typeof systems

/** Several machines may be created at once. */
const builds = new Map<string, Promise<string>>()

/** Debian's root directory as a tar file; made once. */
export async function rootArchive(system: System, services?: readonly string[]): Promise<string> {
  const packages = services ? [...basePackages, ...services] : systems[system]
  const file = join(cacheDirectory('machine'), `${system}-${Bun.hash(packages.join()).toString(36)}.tar`)
  if (existsSync(file)) return file
  if (!builds.has(file)) builds.set(file, build(file, system, packages))
  return builds.get(file)!
}

async function build(file: string, system: System, packages: readonly string[]): Promise<string> {
  mkdirSync(cacheDirectory('machine'), { recursive: true })
  const mirror = machineMirrors().main
  const fresh = `${file}.${process.pid}.tar`
  const include = `--include=${packages.join(',')}`
  await output(['mmdebstrap', '--quiet', '--variant=minbase', include, system, fresh, mirror], {
    timeoutMs: 3600_000,
  })
  renameSync(fresh, file)
  return file
}
