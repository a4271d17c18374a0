import { parse } from 'yaml'
import type { VolumeOverview, VolumeSummary } from '../../../agent/feature/data/volumes/shared/summary.ts'
import type { ClusterHealth } from '../../../agent/feature/operations/cluster-health/shared/health.ts'
import { featureLevelIn } from '../../lab/feature-level.ts'
import type { Machine } from './machine.ts'
import type { World } from './world.ts'

export interface Result {
  ok: boolean
  stdout: string
  /** Both output streams. */
  text: string
}

/** The client certificate of a kubeconfig. Only kubectl verifies the server's certificate. */
export function credentialOf(kubeconfig: string): Bun.TLSOptions {
  const { user } = parse(kubeconfig).users[0]
  return { cert: atob(user['client-certificate-data']), key: atob(user['client-key-data']), rejectUnauthorized: false }
}

/** Runs `skein` and `kubectl` command lines, whose words are separated by spaces. */
export class Administrator {
  credential: Bun.TLSOptions | undefined
  /** The server on which the cluster was last created, restored or recovered, unless it is gone. */
  home: Machine | undefined
  readonly #world: World
  readonly #failures = new Map<string, string>()

  constructor(world: World) {
    this.#world = world
  }

  /** Where commands run by default. */
  get machine(): Machine | undefined {
    const running = this.#world.peers.filter(({ isOn, refusal }) => isOn && !refusal)
    return running.find((machine) => machine === this.home) ?? running[0]
  }

  /** Runs a command without an entry in the timeline. */
  async read(line: string, on = this.machine, timeoutMs = 150_000): Promise<Result> {
    if (!on) return { ok: false, stdout: '', text: 'no full peer is running' }
    const [{ server }, { outside }, [program, ...words]] = [on, this.#world, line.split(' ')]
    const kubectl = ['kubectl', '--kubeconfig', outside.path('kubeconfig'), '--cache-dir', outside.path('cache')]
    const { exitCode, stdout, stderr } = await (program === 'kubectl'
      ? server.host.run([...kubectl, '--request-timeout=20s', ...words], { timeoutMs })
      : server.skein(words.includes('--kubeconfig') ? words : [...words, '--data-dir', server.dataDirectory], {
          timeoutMs,
        }))
    return { ok: exitCode === 0, stdout, text: stdout + stderr + (exitCode === 137 ? '(interrupted)' : '') }
  }

  async run(line: string, on = this.machine, timeoutMs?: number): Promise<Result> {
    const result = await this.read(line, on, timeoutMs)
    const entry = `${on?.name ?? ''}$ ${line}${result.ok ? '' : '  (failed)'}\n${result.text
      .replace(/^[-+ ] .*\n/gm, '')
      .trim()
      .split('\n')
      .slice(-10)
      .join('\n')}`
    if (result.ok || this.#failures.get(line) !== entry) this.#world.log(entry)
    this.#failures.set(line, entry)
    this.#world.round.reports.add(`${result.ok ? line : ''} ${result.stdout}`)
    return result
  }

  async succeeds(line: string, on?: Machine): Promise<boolean> {
    return (await this.run(line, on)).ok
  }

  async require(line: string, on?: Machine): Promise<void> {
    const { ok, text } = await this.run(line, on)
    if (!ok) throw new Error(`${line}: ${text}`)
  }

  async json<T>(line: string, on?: Machine): Promise<T | undefined> {
    const { ok, stdout } = await this.read(`${line} --output json`, on, 40_000)
    return ok ? JSON.parse(stdout) : undefined
  }

  /** The command's exit status is not 0 while anything is wrong. */
  async health(on?: Machine): Promise<ClusterHealth | undefined> {
    const { stdout } = await this.read('skein health --output json', on, 40_000)
    return stdout === '' ? undefined : JSON.parse(stdout)
  }

  async volumes(on?: Machine): Promise<VolumeSummary[] | undefined> {
    return (await this.json<VolumeOverview>('skein volumes list', on))?.summaries
  }

  async members(on?: Machine): Promise<string[] | undefined> {
    return (await this.json<{ name: string }[]>('skein node list', on))?.map(({ name }) => name)
  }

  /** NaN if the server does not respond. */
  async featureLevel(): Promise<number> {
    return featureLevelIn((await this.read('kubectl get --raw /metrics')).stdout)
  }

  async renewKubeconfig(): Promise<boolean> {
    const { ok, stdout } = await this.read('skein kubeconfig')
    if (!ok) return false
    this.#world.outside.write('kubeconfig', stdout)
    this.credential = credentialOf(stdout)
    return true
  }
}
