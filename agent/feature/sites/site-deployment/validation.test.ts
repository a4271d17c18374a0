import { expect, test } from 'bun:test'
import { inspectSiteDeployment } from './validation.ts'

const template = (container: object) => ({ spec: { containers: [{ name: 'till', image: 'till', ...container }] } })

test.each([
  [{ template: template({ envFrom: [{ secretRef: { name: 'till-$(SKEIN_SITE)' } }] }) }, []],
  [{ siteSelector: { matchLabels: { kind: 'shop' } } }, []],
  [{ template: template({ prots: [] }) }, ['error spec.template.spec.containers[0].prots']],
  [{ template: template({ image: '' }) }, ['error spec.template.spec.containers[0].image']],
  [{ template: { spec: { containers: 'till' } } }, ['error spec']],
  [{ siteSelector: { kind: 'shop' } }, ['error spec.siteSelector.kind']],
  [
    { siteSelector: { matchExpressions: [{ key: 'a', operator: 'Is' }] } },
    ['error spec.siteSelector.matchExpressions[0].operator'],
  ],
  [{ values: { 'A=B': '' } }, ['error spec.values']],
  [{ overrides: [{ site: 'typo' }] }, ['warning spec.overrides[0].site']],
])('%j', (spec, expected) => {
  const findings = inspectSiteDeployment(
    { metadata: { name: 'till' }, spec: { template: template({}), ...(spec as object) } },
    () => false,
  )
  expect(findings.map(({ severity, field }) => `${severity} ${field}`)).toEqual(expected)
})

test('values that are too large for all containers together are refused', () => {
  const containers = Array.from({ length: 400 }, (_, at) => ({ name: `c${at}`, image: 'till' }))
  const spec = { template: { spec: { containers } }, overrides: [{ site: 'a', values: { A: 'x'.repeat(4096) } }] }
  expect(inspectSiteDeployment({ metadata: {}, spec }, () => true)[0]?.message).toContain('1,500,000 bytes in one site')
})
