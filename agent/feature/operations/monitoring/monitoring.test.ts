import { afterAll, expect, test } from 'bun:test'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { writeYaml } from '../../../../api/codec/yaml/write.ts'
import { output } from '../../../../test/lab/command.ts'
import { promtoolProgram } from '../../../../test/monitoring/prometheus.ts'
import { grafanaDashboard, grafanaDashboardNames } from './grafana.ts'
import rules from './rules.yaml'
import { prometheusConfiguration, rulesFile } from './scrape.ts'

const directory = mkdtempSync(join(tmpdir(), 'skein-monitoring-'))
afterAll(() => rmSync(directory, { recursive: true }))

function file(name: string, content: unknown): string {
  writeFileSync(join(directory, name), writeYaml(content))
  return join(directory, name)
}

test('promtool accepts the configurations, the rules and the queries of the boards', async () => {
  const promtool = promtoolProgram()
  for (const name of ['token', 'ca.crt']) file(name, '')
  const inside = { cluster: 'shops', credentials: directory }
  const outside = { ...inside, server: new URL('https://[::1]'), remoteWrite: new URL('http://127.0.0.1/write') }
  const queries = grafanaDashboardNames
    .flatMap((name) => grafanaDashboard(name).panels)
    .map(({ targets }, index) => ({ record: `q${index}`, expr: targets[0]!.expr.replaceAll('$__rate_interval', '1m') }))
  const all = [file(rulesFile, rules), file('queries', { groups: [{ name: 'boards', rules: queries }] })]
  expect(await output([promtool, 'check', 'rules', '--lint-fatal', ...all])).toContain(`${queries.length} rules found`)
  const configurations = [inside, outside].map((options, index) => file(`${index}`, prometheusConfiguration(options)))
  expect(await output([promtool, 'check', 'config', ...configurations])).toContain('1 rule files found')
}, 600_000)
