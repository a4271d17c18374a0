import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { debianProgram } from '../kubectl/debian-program.ts'
import type { Host } from '../lab/host.ts'

export const prometheusProgram = () => debianProgram({ name: 'prometheus', suite: 'trixie' }, 'usr/bin/prometheus')
export const promtoolProgram = () => debianProgram({ name: 'promtool', suite: 'trixie' }, 'usr/bin/promtool')

/** Configuration or rules as they are printed, with seconds in the place of their minutes. */
export const hurried = (text: string): string =>
  text
    .replace(/_interval: "30s"/g, '_interval: 5s')
    .replace(/for: "\d+m"/g, 'for: 5s')
    .replaceAll('[5m]', '[30s]')

export interface Sample {
  metric: Record<string, string>
  value: [number, string]
}

/** A Prometheus of Debian's, as a host of the lab reaches it. */
export class Prometheus {
  readonly #host: Host
  readonly #address: string
  #child: Bun.Subprocess | undefined

  constructor(host: Host, address: string) {
    this.#host = host
    this.#address = address
  }

  /** Runs it on the host itself, in a folder with these files. It takes what others write to it. */
  start(directory: string, files: Record<string, string>): this {
    mkdirSync(directory, { recursive: true })
    for (const [name, text] of Object.entries(files)) writeFileSync(join(directory, name), text)
    const flags = [`--config.file=${directory}/prometheus.yml`, `--storage.tsdb.path=${directory}/data`]
    const web = [`--web.listen-address=${this.#address}`, '--web.enable-remote-write-receiver']
    const stderr = Bun.file(join(directory, 'log'))
    this.#child = Bun.spawn(this.#host.command([prometheusProgram(), ...flags, ...web]), { stderr })
    return this
  }

  /** Nothing while it does not answer yet; throws for a query that is wrong. */
  async query(query: string): Promise<Sample[]> {
    const url = `http://${this.#address}/api/v1/query`
    const { stdout } = await this.#host.run(['curl', '-sm', '20', '--data-urlencode', `query=${query}`, url])
    if (!stdout.startsWith('{')) return []
    const { data, error } = JSON.parse(stdout) as { data: { result: Sample[] }; error?: string }
    if (error) throw new Error(`${query}: ${error}`)
    return data.result
  }

  /** The values that a label has in the answer, sorted. At ease: it is asked again and again. */
  async values(query: string, label: string): Promise<string[]> {
    await Bun.sleep(1000)
    return [...new Set((await this.query(query)).map(({ metric }) => metric[label] ?? ''))].sort()
  }

  /** Those of the queries that have no series. */
  async unanswered(queries: readonly string[]): Promise<string[]> {
    const all = queries.map((query, index) => `label_replace(count(${query}), "index", "${index}", "", "")`)
    const answered = await this.values(all.join(' or '), 'index')
    return queries.filter((_, index) => !answered.includes(`${index}`))
  }

  async stop(): Promise<void> {
    this.#child?.kill('SIGKILL')
    await this.#child?.exited
  }
}
