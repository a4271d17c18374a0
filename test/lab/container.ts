import { existsSync, mkdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs'
import { mkdir, mkdtemp, rm } from 'node:fs/promises'
import { join } from 'node:path'
import type { Subprocess } from 'bun'
import { cgroupHierarchies, cgroupTree } from './cgroups.ts'
import { type Finished, output, type RunOptions, run } from './command.ts'
import { until } from './until.ts'

const systemd = '/lib/systemd/systemd'

/**
 * In namespaces and a cgroup of its own: a copy-on-write view of this machine's files becomes the root, and systemd its
 * first process. No unit of this machine is wanted there. $1 is the folder, $2 the cgroup's name.
 */
const firstProcess = `
set -e
root=$1/root
mount --make-rprivate /
mount -t overlay -o "lowerdir=/,upperdir=$1/changes,workdir=$1/work" none "$root"
rm -rf "$root"/etc/systemd/system/*.wants "$root"/lib/systemd/system/*.wants "$root"/usr/sbin/policy-rc.d
printf '[Unit]\\nDefaultDependencies=no\\n' > "$root/etc/systemd/system/nothing.target"
mount -t proc proc "$root/proc"
mount -t sysfs -o ro sysfs "$root/sys"
for place in run tmp dev; do mount -t tmpfs -o mode=755 tmpfs "$root/$place"; done
for node in null zero full random urandom tty net fuse; do
  [ -e /dev/$node ] || continue
  if [ -d /dev/$node ]; then mkdir "$root/dev/$node"; else touch "$root/dev/$node"; fi
  mount --rbind /dev/$node "$root/dev/$node"
done
mkdir "$root/dev/pts" "$root/dev/shm"
mount -t devpts -o newinstance,ptmxmode=0666 devpts "$root/dev/pts"
ln -s pts/ptmx "$root/dev/ptmx"
# The kernel has no overlay upon an overlay, which containers there would need.
mkdir -p "$root/var/lib/skein"
mount --bind "$1/data" "$root/var/lib/skein"
if [ -e /sys/fs/cgroup/cgroup.controllers ]; then mount --bind "/sys/fs/cgroup/$2" "$root/sys/fs/cgroup"
else
  mount -t tmpfs -o mode=755 tmpfs "$root/sys/fs/cgroup"
  for hierarchy in /sys/fs/cgroup/*/"$2"; do
    place=$root\${hierarchy%/*}
    mkdir "$place"
    mount --bind "$hierarchy" "$place"
  done
fi
# What is no namespace's own stays as it is.
mount --bind "$root/proc/sys" "$root/proc/sys"
mount -o remount,bind,ro "$root/proc/sys"
mount --bind /proc/sys/net "$root/proc/sys/net"
ip link set lo up
cd "$root"
mkdir -p .before
pivot_root . .before
umount -l .before
exec env -i container=lab PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin ${systemd} --unit=nothing.target
`

/**
 * A machine in a machine: its own systemd, network (a loopback) and processes, and this machine's files, changes to which
 * stay in it. What is installed there is installed as on a server.
 */
export class Container {
  readonly #folder: string
  readonly #cgroup: string
  #outer: Subprocess | undefined
  #pid = 0

  private constructor(folder: string, cgroup: string) {
    this.#folder = folder
    this.#cgroup = cgroup
  }

  /** Resolves once systemd takes commands. Its /var/lib/skein has the given image archives. */
  static async start(name: string, images: readonly string[]): Promise<Container> {
    if (!existsSync(systemd)) throw new Error(`${systemd} is missing: apt-get install systemd`)
    const container = new Container(await mkdtemp(`/var/tmp/skein-${name}-`), `skein-${name}-${process.pid}`)
    try {
      await container.#start(images)
      return container
    } catch (error) {
      await container.remove()
      throw error
    }
  }

  /** Where /var/lib/skein of the container lies. */
  get dataDirectory(): string {
    return join(this.#folder, 'data')
  }

  async #start(images: readonly string[]): Promise<void> {
    const folder = this.#folder
    for (const part of ['root', 'changes', 'work', 'data/images']) await mkdir(join(folder, part), { recursive: true })
    for (const image of images) await output(['cp', '--reflink=auto', image, join(this.dataDirectory, 'images')])
    await output(['chmod', '-R', 'go-rwx', this.dataDirectory])
    await this.#boot()
  }

  /** Of its first process, as this machine counts. */
  get pid(): number {
    return this.#pid
  }

  /** As after a power cut: its files stay; processes, mounts and network are new. No unit starts by itself. */
  async reboot(): Promise<void> {
    await this.#halt()
    await this.#boot()
  }

  async #boot(): Promise<void> {
    const folder = this.#folder
    for (const path of this.#cgroups()) makeCgroup(path)
    const enter = this.#cgroups().map((path) => `echo $$ > ${path}/cgroup.procs`)
    const namespaces = ['--mount', '--pid', '--fork', '--kill-child', '--uts', '--ipc', '--net', '--cgroup']
    const script = `${enter.join('\n')}\nexec unshare ${namespaces.join(' ')} bash -c "$3" bash "$1" "$2"`
    this.#outer = Bun.spawn(['bash', '-ec', script, 'bash', folder, this.#cgroup, firstProcess], {
      stdin: 'ignore',
      stdout: 'ignore',
      stderr: Bun.file(join(folder, 'errors')),
    })
    await until('systemd runs in the container', async () => {
      if (this.#outer!.exitCode !== null) throw new Error(readFileSync(join(folder, 'errors'), 'utf8'))
      const children = `/proc/${this.#outer!.pid}/task/${this.#outer!.pid}/children`
      this.#pid = Number(readFileSync(children, 'utf8').trim())
      if (this.#pid === 0 || !readFileSync(`/proc/${this.#pid}/cmdline`, 'utf8').startsWith(systemd)) return false
      return (await this.run(['systemctl', 'is-system-running'])).stdout.trim() === 'running'
    })
  }

  /** One in each hierarchy. */
  #cgroups(): string[] {
    return cgroupHierarchies().map((path) => join(path, this.#cgroup))
  }

  run(command: string[], options?: RunOptions): Promise<Finished> {
    return run(this.#inside(command), options)
  }

  /** What a command printed; throws with all of it when it fails. */
  output(command: string[], options?: RunOptions): Promise<string> {
    return output(this.#inside(command), options)
  }

  /** The container has an /etc/skein and a /var/lib/skein of its own. */
  #inside(command: string[]): string[] {
    return [
      'env',
      '--unset=SKEIN_CONFIG_DIRECTORY',
      '--unset=SKEIN_ADDON_DIRECTORY',
      'nsenter',
      `--target=${this.#pid}`,
      '--all',
      '--',
      ...command,
    ]
  }

  /** Ends all that runs there, and removes its files. */
  async remove(): Promise<void> {
    await this.#halt()
    await rm(this.#folder, { recursive: true, force: true })
  }

  async #halt(): Promise<void> {
    // The first process of its namespace: the others end with it. One that is not known yet ends with the outer one.
    if (this.#outer?.exitCode === null) process.kill(this.#pid || this.#outer.pid, 'SIGKILL')
    await this.#outer?.exited
    for (const path of this.#cgroups().flatMap(cgroupTree)) rmdirSync(path)
    this.#pid = 0
  }
}

function makeCgroup(path: string): void {
  mkdirSync(path, { recursive: true })
  // With version 1 a new one has none, and takes no process.
  for (const name of ['cpuset.cpus', 'cpuset.mems']) {
    const above = join(path, '..', name)
    if (existsSync(above)) writeFileSync(join(path, name), readFileSync(above))
  }
}
