import { expect, test } from 'bun:test'
import { expiryRisks } from './risks.ts'
import type { CertificateState } from './shared/summary.ts'

const dayMs = 86_400_000
const issued = (name: string, fromDay: number, days: number, state: CertificateState = 'active') => ({
  id: name,
  name,
  groups: [],
  node: 'a',
  state,
  timeMs: fromDay * dayMs,
  expiresMs: (fromDay + days) * dayMs,
})

test("only a user's last long-lived certificate is a risk before it expires", () => {
  const certificates = [
    issued('due', 0, 365),
    issued('due', 300, 365, 'revoked'),
    issued('renewed', 300, 365),
    issued('renewed', 0, 365),
    issued('guest', 339, 7),
  ]
  expect(expiryRisks(certificates, 330 * dayMs).risks).toEqual([])
  expect(expiryRisks(certificates, 340 * dayMs).risks).toMatchObject([{ subject: 'due' }])
})
