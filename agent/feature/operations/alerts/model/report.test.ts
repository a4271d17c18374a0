import { expect, test } from 'bun:test'
import { defineWarning, type Severity, type Warning } from '../../../../framework/warning.ts'
import { WarningCollector } from '../../../../framework/warning-collector.ts'
import { featureFailed } from '../../../../framework/warnings.ts'
import { activeAlerts } from './alert.ts'
import { Debouncer } from './debouncer.ts'
import { reportOf, uncertainNodes } from './report.ts'

const warn = (object: string, severity: Severity = 'warning', text = object): Warning =>
  defineWarning({ code: 'broken', severity, scope: 'cluster', causedBy: [], summary: '', remedy: '' }, () => ({
    object,
    text,
    remedy: text,
  }))()
const flood = (severity?: Severity) => Array.from({ length: 200 }, (_, index) => warn(`noisy/${index}`, severity))
const textsOf = (all: Warning[]) => reportOf('s1', all, []).warnings.map(({ text }) => text)

test('critical warnings lead, namespaces take turns, and the rest is counted', () => {
  const texts = textsOf([...flood(), warn('Ingress quiet/web'), warn('sda'), warn('noisy/db', 'critical')])
  expect(texts.slice(0, 4)).toEqual(['noisy/db', 'sda', 'Ingress quiet/web', 'noisy/0'])
  expect(texts.slice(12)).toEqual(['191 more warnings are active in the namespace noisy'])
  const spread = Array.from({ length: 60 }, (_, index) => warn(`team${index}/web`))
  expect(textsOf([...flood(), ...spread]).slice(50)).toEqual(['210 more warnings are active on this node'])
})

test('metrics list the share of each namespace, and the status in JSON has everything', async () => {
  const collector = new WarningCollector(() => [])
  collector.add(undefined, { warnings: () => [...flood('critical'), warn('quiet/web')] })
  expect(JSON.stringify(collector.metrics())).toMatch(/"value":200.*quiet\/web.*namespace-warnings-more/)
  expect((await collector.status()).warnings).toHaveLength(201)
})

test("a displaced alert stays open, and another namespace's alert is still resolved", () => {
  const [before, after] = [
    [warn('noisy/db'), warn('quiet/web')],
    [...flood(), warn('noisy/db')],
  ].map((all) => [reportOf('s1', all, [])])
  const [open, active] = [before!, after!].map((reports) => activeAlerts(reports, ['s1'], new Set()))
  const due = new Debouncer().due(
    { active: active!, open: open!, uncertain: uncertainNodes(after!, ['s1']), nowMs: 0 },
    0,
  )
  expect(due?.over.map(({ subject }) => subject)).toEqual(['quiet/web'])
})

test('the report of a node with a failed feature is incomplete', () => {
  const reports = [reportOf('s1', [featureFailed('backup', 'no space', [])], []), reportOf('s2', [warn('sda')], [])]
  expect(uncertainNodes(reports, ['s1', 's2'])).toEqual(['s1'])
})

test('no field of a warning has control characters', () => {
  expect(warn('a\r\n\x1b\x9b\u202eb')).toMatchObject({ subject: 'a b', text: 'a b', remedy: 'a b', line: 'a b: a b' })
})

test('losses and other warnings do not displace each other, and the newest loss is listed', () => {
  const lossesIn = (namespace: string): Warning[] =>
    Array.from({ length: 12 }, (_, index) => ({
      ...warn(`${namespace}/lost${index}`),
      loss: { volume: `${namespace}/db`, until: new Date(index).toISOString() },
    }))
  expect(textsOf([...flood('critical'), ...lossesIn('noisy')])).toContain('noisy/lost11')
  const texts = textsOf([...[...'abcdef'].flatMap(lossesIn), warn('a/web', 'critical'), warn('sda')])
  expect(texts).toEqual(expect.arrayContaining(['a/web', 'sda', 'f/lost11']))
})
