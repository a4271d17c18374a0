import { chown, copyFile, mkdir, readFile } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { createInterface } from 'node:readline'
import { Readable } from 'node:stream'
import type { Subprocess } from 'bun'
import { type Finished, run } from './command.ts'
import type { Host } from './host.ts'
import { builtExecutable } from './lab.ts'
import { until } from './until.ts'

export const builtClient = `${builtExecutable}-client-linux-${process.arch}`
const nobody = 65534

export interface Client {
  child: Subprocess
  /** What it has printed with `--output json`. */
  events: { event: string; node?: string; path?: string; ranges?: string[]; kubeconfig?: string }[]
  /** Resolves when it has exited. */
  stderr: Promise<string>
}

/** A machine that is no node. Its programs see their own /etc/resolv.conf and /run. */
export class Laptop {
  readonly #children: Subprocess[] = []

  private constructor(
    readonly host: Host,
    readonly directory: string,
  ) {}

  static async open(host: Host, directory: string, nameServer: string): Promise<Laptop> {
    await mkdir(join(directory, 'run'), { recursive: true })
    await Bun.write(join(directory, 'resolv.conf'), `nameserver ${nameServer}\n`)
    return new Laptop(host, directory)
  }

  command(command: string[]): string[] {
    const script = 'mount -n --bind "$0/resolv.conf" /etc/resolv.conf && mount -n --bind "$0/run" /run && exec "$@"'
    // If resolv.conf is a link into /run, its target must exist there too.
    const linked =
      'p=$(readlink -f /etc/resolv.conf); case $p in /run/*) [ -e "$0$p" ] || install -D "$0/resolv.conf" "$0$p";; esac'
    return this.host.command(['unshare', '--mount', 'sh', '-c', `${linked}; ${script}`, this.directory, ...command])
  }

  run(command: string[]): Promise<Finished> {
    return run(this.command(command))
  }

  /** Copies a file to the home of an unprivileged user, and returns its path there. */
  async giveToUser(file: string): Promise<string> {
    const home = join(this.directory, 'run/home')
    await mkdir(home, { recursive: true })
    await copyFile(file, join(home, basename(file)))
    for (const path of [home, join(home, basename(file))]) await chown(path, nobody, nobody)
    return join('/run/home', basename(file))
  }

  /** The command as that user. It may start with variables, as in `NAME=value`. */
  asUser(...command: string[]): string[] {
    const user = ['setpriv', `--reuid=${nobody}`, `--regid=${nobody}`, '--clear-groups']
    return [...user, 'env', '-i', '-C', '/run/home', 'HOME=/run/home', `PATH=${process.env.PATH}`, ...command]
  }

  /** The HTTP status, or 0 if there was no response. */
  async status(url: string): Promise<number> {
    return Number(
      (await this.run(['curl', '-s', '--noproxy', '*', '-m', '60', '-o', '/dev/null', '-w', '%{http_code}', url]))
        .stdout,
    )
  }

  /** Starts a program that ends at `close`. */
  spawn(command: string[]): Subprocess<'pipe', 'pipe', 'pipe'> {
    const child = Bun.spawn(this.command(command), { stdin: 'pipe', stdout: 'pipe', stderr: 'pipe' })
    this.#children.push(child)
    return child
  }

  /** Connects to an echo server on port 7. The program exits with 1 when the connection is reset. */
  async openEcho(name: string): Promise<Subprocess> {
    const child = this.spawn(['bash', '-c', `exec 3<>/dev/tcp/${name}/7; echo open >&3; exec cat <&3`])
    if ((await child.stdout.getReader().read()).done) throw new Error(await child.stderr.text())
    return child
  }

  /** Runs `skein connect up` until it is connected. Throws with its error if it exits before. */
  connect(profile: string, ...flags: string[]): Promise<Client> {
    const cache = ['--cache-dir', join(this.directory, 'cache')]
    return this.connectWith([builtExecutable, 'connect', 'up', profile, ...cache, ...flags])
  }

  async connectWith(command: string[]): Promise<Client> {
    const child = this.spawn([...command, '--output', 'json'])
    const client: Client = { child, events: [], stderr: child.stderr.text() }
    createInterface(Readable.from(child.stdout)).on('line', (line) => client.events.push(JSON.parse(line)))
    await until('the laptop is connected', async () => {
      if (child.exitCode !== null) throw new Error(await client.stderr)
      return client.events.some(({ event }) => event === 'connected')
    })
    return client
  }

  /** Its devices, routes, firewall rules and resolver settings. */
  async networkState(): Promise<string> {
    const script =
      'ip -br link | cut -d" " -f1; ip -4 route show table all; ip -6 route | grep -v ^fe80; nft list ruleset; cat /etc/resolv.conf'
    return (await this.run(['sh', '-c', script])).stdout
  }

  /** The process IDs of the tunnels that `skein login` runs in the background on this laptop. */
  async tunnels(): Promise<number[]> {
    const pids = (await run(['ip', 'netns', 'pids', this.host.name])).stdout.split('\n').filter(Boolean)
    // A process may have exited since.
    const lines = await Promise.all(pids.map((pid) => readFile(`/proc/${pid}/cmdline`, 'utf8').catch(() => '')))
    return pids.filter((_, index) => lines[index]!.includes('\0login\0tunnel\0/run/home/')).map(Number)
  }

  async close(): Promise<void> {
    for (const child of this.#children.splice(0)) {
      child.kill('SIGKILL')
      await child.exited
    }
  }
}
