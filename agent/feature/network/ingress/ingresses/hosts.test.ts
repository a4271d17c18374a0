import { expect, test } from 'bun:test'
import { createPlan } from '../plan/plan.ts'
import { ingressOf } from '../test/proxy-lab.ts'
import { storedObjects } from '../test/stored-objects.ts'

const facts = { nodeName: 'one', serviceCidr: '10.43.0.0/16', hostAddresses: [], reservedPorts: [], nowMs: 0 }

test.each([
  ['own', true],
  ['', false],
])('the missing Secret %p is reported: %p', (secretName, isReported) => {
  const plain = ingressOf('web', { namespace: 'lab', paths: [['/', 'Prefix', 'one']] })
  const ingress = { kind: 'Ingress', ...plain, spec: { ...plain.spec, tls: [{ hosts: ['web.test'], secretName }] } }
  const { problems } = createPlan(
    { ...storedObjects([ingress]), slicesOf: () => [] },
    { ...facts, unloadable: new Set() },
  )
  expect(problems.some(({ reason }) => reason === 'InvalidCertificateRef')).toBe(isReported)
})
