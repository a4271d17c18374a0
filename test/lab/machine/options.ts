import type { Host } from '../host.ts'
import type { System } from './root-archive.ts'

export interface MachineOptions {
  /** Names its directory. */
  name: string
  /** `machine` by default. */
  hostname?: string
  /** Copied onto its disk: path there -> file here. */
  files: Readonly<Record<string, string>>
  /** Directories of this machine that it mounts at the same paths. A file's data arrives here when it is closed. */
  shares?: readonly string[]
  /** Without systemd, its first process is a shell script, and nobody but skein makes cgroups. */
  init: 'systemd' | 'none'
  /** Debian 12 by default. */
  system?: System
  /** More Debian packages. */
  services?: readonly string[]
  /** Runs Debian's own kernel in QEMU, even if that needs emulation. */
  qemu?: QemuOptions
  /** Its eth0 is 192.168.NUMBER.LAST, at the port `hostLAST` of the bridge `lan` in `router`. Default: no network. */
  lan?: { router: Host; number: number; last: number }
  /** The test configures the card on `lan` itself, for example with a network manager. */
  configuresNetwork?: boolean
  /** Sockets here that lead into the machine, as for `ssh -L`. Ports are on the loopback of `lan.router`. */
  forwards?: readonly string[]
  /** 2048 by default. */
  memoryMb?: number
  /** 4 by default. */
  diskGigabytes?: number
}

export interface QemuOptions {
  /** More arguments of QEMU, such as a USB controller or NUMA nodes. */
  hardware?: readonly string[]
  /** 1 by default. A single processor is emulated faster, because it needs no memory barriers. */
  processors?: number
}

/** What runs a machine's kernel. */
export interface Engine {
  /** The Debian packages that it needs in the machine. */
  packages: readonly string[]

  rootDevice: string
  /** A script for the machine that provides the card eth0 and the shared directories. */
  setUp(options: MachineOptions): string
  /** Supplies the kernel and its modules, before the machine's `root` is written to its disk. */
  install(root: string, directory: string): Promise<void>
  /**
   * Runs the machine until it halts or reboots, and prints its console. `directory` has `storage/disk` and the empty
   * directory `memory`.
   */
  command(options: MachineOptions, directory: string, kernelParameters: string): string[]
}

export function macAddress({ number, last }: NonNullable<MachineOptions['lan']>): string {
  return `52:54:00:00:${[number, last].map((byte) => byte.toString(16).padStart(2, '0')).join(':')}`
}
