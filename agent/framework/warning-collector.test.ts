import { expect, test } from 'bun:test'
import { defineWarning } from './warning.ts'
import { WarningCollector } from './warning-collector.ts'

const kind = { scope: 'node', causedBy: [], summary: 'It is wrong.', remedy: 'Fix it.' } as const
const full = defineWarning({ ...kind, code: 'full', severity: 'warning' }, (disk: string) => ({
  subject: disk,
  text: `${disk} is full`,
}))
const noPath = defineWarning(
  { ...kind, code: 'no-path', severity: 'critical', isHealthCheck: true },
  (peer: string) => ({
    subject: peer,
    peer,
    text: `no path to ${peer}`,
    remedy: 'open the firewall',
  }),
)

const seriesOf = (collector: WarningCollector, name: string) =>
  collector.metrics().flatMap((one) => (one.name === name ? `${Object.values(one.labels!).join()} ${one.value}` : []))

test('remarks and failures follow from the warnings, and an acknowledgement only marks its own', async () => {
  const collector = new WarningCollector(() => [
    { name: 'store', state: 'failed', message: 'it has stopped' },
    { name: 'api', state: 'starting', message: '' },
    { name: 'runtime', state: 'starting', message: '' },
  ])
  collector.add(undefined, { warnings: async () => [full('sda')] })
  collector.add('network', { warnings: () => [noPath('s2')], hasHealthChecks: true })
  collector.useAcknowledgements('s1', () => [
    { code: 'no-path', subject: 's2', node: 's1', time: '', reporters: [] },
    { code: 'full', subject: 'sda', node: 's2', time: '', reporters: [] },
  ])
  const { remarks, failures, warnings } = await collector.status()
  expect(remarks).toEqual(['no path to s2: open the firewall', 'sda is full'])
  expect(failures).toEqual([
    { check: 'no-path', peer: 's2', message: 'no path to s2', remedy: 'open the firewall', part: 'network' },
  ])
  expect(collector.failures()).toEqual(failures!)
  expect(warnings).toMatchObject([
    { code: 'component-failed', subject: 'store', line: "this node's store has failed: it has stopped" },
    { code: 'component-starting', subject: 'api' },
    { code: 'no-path', acknowledged: true },
    { code: 'full', acknowledged: false, remedy: 'Fix it.' },
  ])
  expect(seriesOf(collector, 'skein_warning')).toEqual([
    'component-failed,store,critical,false 1',
    'no-path,s2,critical,true 1',
    'component-starting,api,warning,false 1',
    'full,sda,warning,false 1',
  ])
})

test('the series are unique and limited, critical ones first, and the counts are complete', () => {
  const collector = new WarningCollector(() => [])
  collector.add(undefined, { warnings: () => Array.from({ length: 300 }, (_, index) => full(`sd${index % 150}`)) })
  collector.add(undefined, { warnings: () => [noPath('s2')], hasHealthChecks: true })
  const series = seriesOf(collector, 'skein_warning')
  expect([new Set(series).size, series.length, series[0]]).toEqual([100, 100, 'no-path,s2,critical,false 1'])
  expect(seriesOf(collector, 'skein_warnings')).toEqual([
    'critical,false 1',
    'critical,true 0',
    'warning,false 150',
    'warning,true 0',
  ])
})

test('a source that hangs is asked once by scrapes, and never for the health checks', () => {
  const collector = new WarningCollector(() => [])
  let calls = 0
  collector.add(undefined, { warnings: () => new Promise(() => calls++) })
  for (let scrape = 0; scrape < 3; scrape++) collector.metrics()
  expect([collector.failures(), calls]).toEqual([[], 1])
})
