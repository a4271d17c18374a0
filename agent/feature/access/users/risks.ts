import { defineRisk, type RiskFindings } from '../../../framework/warning.ts'
import type { CertificateSummary } from './shared/summary.ts'

const dayMs = 86_400_000
const noticeMs = 30 * dayMs

export const kubeconfigExpiring = defineRisk(
  {
    code: 'kubeconfig-expiring',
    summary: "A user's last kubeconfig or profile expires within 30 days.",
    remedy: 'Give the user a new file. An administrator can run skein user renew with the old one.',
  },
  (user: string, expiresMs: number) => ({
    subject: user,
    text: `the last kubeconfig of ${user} expires on ${new Date(expiresMs).toISOString().slice(0, 10)}`,
  }),
)

/** A certificate for less than 90 days is meant to expire. Pure. */
export function expiryRisks(certificates: readonly CertificateSummary[], nowMs: number): RiskFindings {
  const active = certificates.filter(({ state }) => state === 'active').sort((a, b) => a.expiresMs - b.expiresMs)
  const latest = [...new Map(active.map((one) => [one.name, one])).values()]
  return {
    risks: latest
      .filter(({ expiresMs, timeMs }) => expiresMs - nowMs < noticeMs && expiresMs - timeMs > 3 * noticeMs)
      .map(({ name, expiresMs }) => kubeconfigExpiring(name, expiresMs)),
  }
}
