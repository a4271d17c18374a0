import { mkdtempSync, openSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Subprocess } from 'bun'
import { createCa, issueCertificate } from '../../mesh/identity/certificate.ts'
import type { Finished } from '../lab/command.ts'
import type { Host } from '../lab/host.ts'
import type { Lab } from '../lab/lab.ts'
import { until } from '../lab/until.ts'

/** A snapshot destination, with the text of its credentials file. */
export interface Destination {
  url: string
  credentials: string
}

/** A public host of the lab that is no node, and runs other people's servers. */
export class OutsideHost {
  readonly directory = mkdtempSync(join(tmpdir(), 'skein-outside-'))
  readonly #children: Subprocess[] = []

  private constructor(
    readonly host: Host,
    readonly address: string,
  ) {}

  /** @param packages of Debian; throws with those that are not installed */
  static async open(lab: Lab, packages: string[]): Promise<OutsideHost> {
    const missing = packages.filter((name) => !Bun.spawnSync(['dpkg', '--status', name]).success)
    if (missing.length > 0) throw new Error(`this test needs ${missing.join(', ')}: run it with scripts/test`)
    const { host, address } = await (await lab.segment()).publicHost('outside', 20)
    return new OutsideHost(host, address)
  }

  path(name: string): string {
    return join(this.directory, name)
  }

  /** Gives its path. */
  write(name: string, text: string): string {
    writeFileSync(this.path(name), text, { mode: 0o600 })
    return this.path(name)
  }

  curl(...args: string[]): Promise<Finished> {
    return this.host.run(['curl', '-sS', '--noproxy', '*', '--max-time', '20', ...args])
  }

  /** Writes `tls.crt` and `tls.key` for this host's address and `dnsNames`, and `ca.crt` of an authority of its own. */
  async certify(dnsNames: string[] = []): Promise<void> {
    const [nowMs, lifetimeMs] = [Date.now(), 24 * 3600_000]
    const authority = await createCa('outside', nowMs, lifetimeMs)
    const own = await issueCertificate(authority, {
      commonName: 'host',
      dnsNames,
      addresses: [this.address],
      uses: ['server'],
      nowMs,
      lifetimeMs,
    })
    this.write('ca.crt', authority.certificatePem)
    this.write('tls.crt', own.certificatePem)
    this.write('tls.key', own.keyPem)
  }

  /** Resolves when the port is listened on. What the program says goes to `PORT.log`. */
  async serve(port: number, command: string[], env: Record<string, string> = {}): Promise<Subprocess> {
    const log = openSync(this.path(`${port}.log`), 'a')
    const child = Bun.spawn(this.host.command(command), {
      stdio: ['ignore', log, log],
      env: { PATH: process.env.PATH, ...env },
    })
    this.#children.push(child)
    await until(`${command[0]} listens`, async () => {
      if (child.exitCode !== null) throw new Error(await Bun.file(this.path(`${port}.log`)).text())
      await Bun.sleep(200)
      return (await this.host.output(['ss', '-Hltn', `sport = ${port}`])) !== ''
    })
    return child
  }

  async close(): Promise<void> {
    for (const child of this.#children) child.kill('SIGKILL')
    await Promise.all(this.#children.map(({ exited }) => exited))
    rmSync(this.directory, { recursive: true, force: true })
  }
}
