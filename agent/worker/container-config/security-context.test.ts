import { expect, test } from 'bun:test'
import { testPod } from '../pod/test/model.ts'
import { containerSecurity } from './security-context.ts'
import type { UserRange } from './user-namespace.ts'

const of = (securityContext: object, users?: UserRange) => {
  const container = { name: 'main', image: 'x', securityContext }
  return containerSecurity(testPod({ containers: [container] }), container, { uid: 0 }, { users })
}

test('/proc and /sys are masked, but for who has users of its own or is privileged and asks', () => {
  expect(of({}).readonlyPaths).toContain('/proc/sys')
  expect(of({}).maskedPaths).toContain('/proc/kcore')
  expect(of({ privileged: true }).maskedPaths).toContain('/proc/kcore')
  expect(() => of({ procMount: 'Unmasked' })).toThrow('`hostUsers` must be false to use `Unmasked`')
  const unmasked = { maskedPaths: [], readonlyPaths: [] }
  expect(of({ procMount: 'Unmasked', privileged: true })).toMatchObject(unmasked)
  expect(of({ procMount: 'Unmasked' }, { firstId: 65536, count: 65536 })).toMatchObject(unmasked)
})
