import type { Rule, Target } from '../model/model.ts'
import type { Canary } from '../nginx/backend.ts'

/** Gives the canary its share of a rule, under the rule's own protections, and returns the rules for its switches. */
export function divide(rule: Rule, { to }: Target, { weight, total, switches }: Canary): Rule[] {
  const main = rule.targets[0]!
  if (typeof main.to === 'number' || typeof to === 'number') return []
  const canary = { ...main, to: { ...to, protocol: main.to.protocol, tls: main.to.tls } }
  rule.targets = [
    { ...main, weight: total - weight },
    { ...canary, weight },
  ].filter((target) => target.weight > 0)
  return switches.map(({ when, isOn }) => ({
    path: rule.path,
    values: [when],
    targets: [isOn ? canary : main],
    owner: rule.owner,
  }))
}
