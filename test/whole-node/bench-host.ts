/** A server for either side: this process's network, an empty disk, a cgroup, and namespaces that end with a power cut. */
import { mkdirSync, readFileSync, readlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { cgroupHierarchies, cgroupTree, isCgroupV2, removeCgroups } from '../lab/cgroups.ts'
import { output, run } from '../lab/command.ts'
import { SmallDisk } from '../lab/small-disk.ts'

export const nodeAddress = '192.168.77.2'
export const nodeName = 's1'

export interface Installation {
  /** Bash lines that start the node's programs in the background. */
  script: string
  kubeconfig: string
  /** containerd's directory of registry hosts. */
  registries: string
}

/** Empty if the process has exited, or the file is being replaced. */
export function read(file: string): string {
  try {
    return readFileSync(file, 'utf8')
  } catch {
    return ''
  }
}

const shell = (script: string): Promise<string> => output(['bash', '-ec', script])

export class BenchHost {
  readonly cgroupRoot: string = `/skein-bench-${process.pid}`
  readonly #accounting: string = join('/sys/fs/cgroup', isCgroupV2 ? '' : 'cpuacct', this.cgroupRoot)
  #smallDisk: SmallDisk | undefined
  #boot: Bun.Subprocess | undefined

  /** @param onCrash is called if one of the node's programs exits while the power is on. */
  constructor(
    readonly disk: string,
    readonly onCrash: () => void,
  ) {
    // A power cut deletes all links and rules.
    if (readlinkSync('/proc/self/ns/net') === readlinkSync(`/proc/${process.ppid}/ns/net`))
      throw new Error('a round needs its own network namespace: run scripts/bench whole-node')
  }

  async create(): Promise<void> {
    this.#smallDisk = await SmallDisk.mount(this.disk, 8000, ['-E', 'lazy_itable_init=0,lazy_journal_init=0'])
    for (const name of ['lib', 'log', 'etc']) mkdirSync(join(this.disk, name))
    writeFileSync(join(this.disk, 'resolv.conf'), '')
  }

  /** The machine's sysctls are read-only here, except for those of this network. /var/lib and /var/log are on the disk. */
  async powerOn(script: string): Promise<void> {
    for (const hierarchy of cgroupHierarchies()) mkdirSync(join(hierarchy, this.cgroupRoot), { recursive: true })
    mkdirSync(join(this.#accounting, 'system'))
    await shell(`ip link set lo up; ip link add eth0 up type veth peer name lan; ip link set lan up
      ip address add ${nodeAddress}/24 dev eth0; ip route add default via 192.168.77.1`)
    const init = `echo 0 >${this.#accounting}/system/cgroup.procs; hostname ${nodeName}
      mount --bind /proc/sys/net /proc/sys/net; mount --rbind /proc/sys /proc/sys; mount -o remount,bind,ro /proc/sys
      mount --bind ${this.disk}/resolv.conf /etc/resolv.conf; mount -t tmpfs run /run
      mount --bind ${this.disk}/lib /var/lib; mount --bind ${this.disk}/log /var/log; mount --make-rshared /
      ${script}
      wait -n`
    const namespaces = ['unshare', '--mount-proc', '--pid', '--uts', '--kill-child']
    const boot = Bun.spawn([...namespaces, 'bash', '-ec', init], { stdio: ['ignore', 'inherit', 'inherit'] })
    this.#boot = boot
    void boot.exited.then(() => boot.signalCode === null && this.onCrash())
  }

  /** Kills all processes at once, and removes what the kernel held. The page cache stays. */
  async powerOff(): Promise<void> {
    this.#boot?.kill('SIGKILL')
    await this.#boot?.exited
    while (this.#pids().length > 0) await Bun.sleep(20)
    removeCgroups(this.cgroupRoot)
    // Pods' links vanish with their namespaces meanwhile.
    await run(['bash', '-c', `for link in $(ip -br link | cut -d' ' -f1 | cut -d@ -f1); do ip link delete $link; done`])
    await shell(
      'nft flush ruleset; ip address flush dev lo; ip address add 127.0.0.1/8 dev lo; ip route flush table main',
    )
    await run(['conntrack', '--flush'])
  }

  async remove(): Promise<void> {
    await this.powerOff()
    await this.#smallDisk?.unmount()
  }

  cpuSeconds(): { all: number; system: number } {
    const used = (path: string): number =>
      isCgroupV2 ? Number(read(`${path}/cpu.stat`).split(/\s/)[1]) / 1e6 : Number(read(`${path}/cpuacct.usage`)) / 1e9
    const all = used(this.#accounting)
    return { all, system: all - used(join(this.#accounting, 'kubepods')) }
  }

  /** The memory and CPU time of the programs outside the pods, by name. */
  programs(): Map<string, { pssMb: number; cpuSeconds: number }> {
    const found = new Map<string, { pssMb: number; cpuSeconds: number }>()
    for (const pid of this.#pids((path) => !path.includes('/kubepods'))) {
      const [name, pss] = [read(`/proc/${pid}/comm`).trim(), /^Pss: +(\d+)/m.exec(read(`/proc/${pid}/smaps_rollup`))]
      if (!pss || name === 'bash') continue
      const ticks = read(`/proc/${pid}/stat`).split(') ')[1]?.split(' ').slice(11, 15) ?? []
      const use = found.get(name) ?? { pssMb: 0, cpuSeconds: 0 }
      use.pssMb += (Number(pss[1]) * 1024) / 1e6
      for (const count of ticks) use.cpuSeconds += Number(count) / 100
      found.set(name, use)
    }
    return found
  }

  /** A pod's process whose command line has this text. */
  podProcess(text: string): string {
    return this.#pids((path) => path.includes('/kubepods')).find((pid) => read(`/proc/${pid}/cmdline`).includes(text))!
  }

  /** Flushes the disk first. */
  async writtenBytes(): Promise<number> {
    await output(['sync', '-f', this.disk])
    const device = (await output(['mountpoint', '-d', this.disk])).trim()
    return Number(read(`/sys/dev/block/${device}/stat`).trim().split(/\s+/)[6]) * 512
  }

  async logTails(): Promise<string> {
    return (await run(['bash', '-c', `tail -n 12 ${this.disk}/log/*.log | cut -c 1-400`])).stdout
  }

  #pids(isMeant = (_: string): boolean => true): string[] {
    const cgroups = cgroupTree(this.#accounting).filter(isMeant)
    return cgroups.flatMap((path) => read(join(path, 'cgroup.procs')).split('\n').filter(Boolean))
  }
}
