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

test('the alerts about routes and addresses fire for lasting faults only', async () => {
  const series = (name: string, values: string) => ({ series: name, values })
  const requests = (name: string, code: string, values: string) =>
    series(`skein_ingress_requests_total{name="${name}",code="${code}"}`, values)
  const view = (name: string, instance: string, state: string) =>
    series(`skein_address_state{name="${name}",address="${name}",instance="${instance}",state="${state}"}`, '1x40')
  const input_series = [
    series('skein_raft_has_leader', '1x40'),
    requests('failing', '2xx', '0+90x40'),
    requests('failing', '5xx', '0+10x40'),
    requests('once', '2xx', '0x40'),
    requests('once', '5xx', '0x37 1 1 1'),
    ...['unheld', 'holder-down', 'holder-serves'].map((name) => view(name, 'n1', 'down')),
    ...['holder-down', 'holder-serves'].map((name) => view(name, 'n2', 'serving')),
    series('skein_address_held{address="holder-down",instance="n1"}', '1x40'),
    series('skein_address_held{address="holder-serves",instance="n1"}', '0x40'),
    series('skein_address_moves_total{address="flapping"}', '0+1x40'),
    series('skein_address_moves_total{address="rolled"}', '0x30 1+1x5 6x3'),
  ]
  const firing = [
    '{alertname="SkeinIngressErrors",name="failing"}',
    '{alertname="SkeinAddressDown",name="unheld"}',
    '{alertname="SkeinAddressDown",name="holder-down"}',
    '{alertname="SkeinAddressMoving",address="flapping"}',
  ]
  const expr = 'sum by (alertname, name, address) (ALERTS{alertstate="firing"})'
  const promql_expr_test = [{ expr, eval_time: '40m', exp_samples: firing.map((labels) => ({ labels, value: 1 })) }]
  const tests = file('tests', { rule_files: [file(rulesFile, rules)], tests: [{ input_series, promql_expr_test }] })
  expect(await output([promtoolProgram(), 'test', 'rules', tests])).toContain('SUCCESS')
}, 600_000)
