/** Debian's own kernel in QEMU. Without KVM, Skein costs about thirty times its native CPU time there. */

import { closeSync, cpSync, existsSync, openSync } from 'node:fs'
import { join } from 'node:path'
import { type Engine, type MachineOptions, macAddress } from './options.ts'
import { controlLink } from './ssh.ts'

/** Some cloud machines have /dev/kvm without hardware support (PVM), on which an ordinary kernel does not boot. */
export function hasKvm(): boolean {
  if (!['kvm_intel', 'kvm_amd'].some((module) => existsSync(`/sys/module/${module}`))) return false
  try {
    closeSync(openSync('/dev/kvm', 'r+'))
    return process.arch === 'x64'
  } catch {
    return false
  }
}

// On a busy host its timer may tick too late for the kernel, which then panics ("IO-APIC + timer doesn't work").
// It would also give up the processor's clock for an emulated device, which makes each look at the time dear.
// QEMU translates a program anew for each address at which it is loaded, and optimising JavaScript costs more than it gains.
const emulationParameters =
  'no_timer_check tsc=reliable mitigations=off init_on_alloc=0 norandmaps cryptomgr.notests systemd.setenv=BUN_JSC_useDFGJIT=0'
// With ERMS, memory is copied by an instruction that QEMU emulates byte by byte.
const emulation = ['-accel', 'tcg', '-cpu', 'max,la57=off,erms=off']

const tapCard = (tap: string, mac: string): string[] => [
  '-nic',
  `tap,model=virtio-net-pci,ifname=${tap},script=no,downscript=no,mac=${mac}`,
]

const networkCard = ({ lan }: MachineOptions): string[] => (lan ? tapCard(`host${lan.last}`, macAddress(lan)) : [])

export const qemu: Engine = {
  packages: ['linux-image-amd64', 'initramfs-tools'],
  rootDevice: '/dev/vda',

  setUp: ({ shares = [] }) =>
    [
      'modprobe -a virtio_net 9pnet_virtio',
      ...shares.map((path, index) => `mount --mkdir -t 9p -o trans=virtio,cache=mmap share${index} '${path}'`),
    ].join('\n'),

  async install(root, directory) {
    for (const name of ['vmlinuz', 'initrd.img']) cpSync(join(root, name), join(directory, name), { dereference: true })
  },

  command(options, directory, kernelParameters) {
    const { processors = 1, hardware = [] } = options.qemu ?? {}
    const { tap, mac } = controlLink(options)
    const path = (name: string): string => join(directory, name)
    return [
      ['qemu-system-x86_64', '-nodefaults', '-no-reboot', '-display', 'none', '-machine', 'pc'],
      hasKvm() ? ['-accel', 'kvm', '-cpu', 'host'] : emulation,
      ['-smp', `${processors}`, '-m', `${options.memoryMb}`],
      ['-kernel', path('vmlinuz'), '-initrd', path('initrd.img')],
      ['-append', `console=ttyS0 ${hasKvm() ? '' : emulationParameters} ${kernelParameters}`],
      ['-monitor', `unix:${path('monitor.sock')},server=on,wait=off`],
      hardware,
      ['-drive', `file=${path('storage/disk')},format=raw,if=virtio,cache=writeback`],
      networkCard(options),
      tapCard(tap, mac),
      ['-serial', 'stdio'],
      ...(options.shares ?? []).map((share, index) => [
        '-virtfs',
        `local,path=${share},mount_tag=share${index},security_model=passthrough`,
      ]),
    ].flat()
  },
}
