import { expect } from 'bun:test'
import type { Change, Contents } from '../desired-rules.ts'
import { mapOf } from '../policy-table.ts'
import { holds, rangeOf } from '../ranges.ts'
import type { Direction } from '../rule-text.ts'
import type { Packet } from './reference.ts'

/** What the kernel would do: as strict as it with changes, and of its language what rules of policies are made of. */
export class PacketFilter {
  readonly #sets = new Map<string, Map<string, string | undefined>>()
  readonly #chains = new Map<string, string[]>()

  apply({ addSets, addChains, deleteElements, addElements, deleteChains, deleteSets }: Change): void {
    for (const { name } of addSets) {
      expect(this.#sets.has(name)).toBe(false)
      this.#sets.set(name, new Map())
    }
    for (const { name, rules } of addChains) {
      expect(this.#chains.has(name)).toBe(false)
      this.#chains.set(name, rules)
      this.#checkReferences()
    }
    for (const { set, key, value } of deleteElements) {
      expect(this.#sets.get(set)!.get(key)).toBe(value)
      expect(this.#sets.get(set)!.delete(key)).toBe(true)
    }
    for (const { set, key, value } of addElements) {
      expect(this.#sets.get(set)!.has(key)).toBe(false)
      this.#sets.get(set)!.set(key, value)
    }
    for (const name of deleteChains) expect(this.#chains.delete(name)).toBe(true)
    for (const name of deleteSets) expect(this.#sets.delete(name)).toBe(true)
    this.#checkReferences()
  }

  /** As text, to be compared. */
  static contentsOf({ addSets, addChains, addElements }: Contents): PacketFilter {
    const filter = new PacketFilter()
    filter.apply({ addSets, addChains, addElements, deleteElements: [], deleteChains: [], deleteSets: [] })
    return filter
  }

  passes(packet: Packet): boolean {
    if (this.#sets.get('selves')!.has(`${packet.from} . ${packet.to}`)) return true
    const goes = (direction: Direction, address: string) => {
      const verdict = this.#sets.get(mapOf[direction])!.get(address)
      return verdict === undefined || this.#judge(verdict.replace('goto ', ''), packet) === 'accept'
    }
    return goes('egress', packet.from) && goes('ingress', packet.to)
  }

  #judge(chain: string, packet: Packet): 'accept' | 'drop' | undefined {
    for (const rule of this.#chains.get(chain)!) {
      const { groups } = /^(?<conditions>.*?)(?<verdict>accept|drop|jump (?<next>\S+))$/.exec(rule)!
      if (!this.#matches(groups!.conditions!, packet)) continue
      const verdict = groups!.next === undefined ? groups!.verdict : this.#judge(groups!.next, packet)
      if (verdict !== undefined) return verdict as 'accept' | 'drop'
    }
    return undefined
  }

  #matches(conditions: string, { from, to, protocol, port }: Packet): boolean {
    const own = protocol.toLowerCase()
    const condition = /(ip [sd]addr \. \w+ dport|ip [sd]addr|\w+ dport|meta l4proto) (@\S+|\{[^}]*\}|\w+) /y
    while (condition.lastIndex < conditions.length) {
      const [, what, value] = condition.exec(conditions)!
      const address = what!.includes('saddr') ? from : to
      const inSet = (key: string) => this.#sets.get(value!.slice(1))!.has(key)
      const among = value!.startsWith('{') ? value!.slice(2, -2).split(', ') : []
      if (what!.endsWith('dport') && !what!.includes(`${own} dport`)) return false
      const isMet = what!.includes(' . ')
        ? inSet(`${address} . ${port}`)
        : what === 'meta l4proto'
          ? value === own
          : what!.startsWith('ip')
            ? value!.startsWith('@')
              ? inSet(address)
              : among.some((range) => isWithin(range, address))
            : among.some((range) => {
                const [first, last = first] = range.split('-').map(Number)
                return first! <= port && port <= last!
              })
      if (!isMet) return false
    }
    return true
  }

  #checkReferences(): void {
    const rules = [...this.#chains.values()].flat()
    const verdicts = [...this.#sets.values()].flatMap((elements) => [...elements.values()])
    for (const text of [...rules, ...verdicts]) {
      for (const [, name] of text?.matchAll(/(?:jump|goto) (\S+)/g) ?? []) expect(this.#chains.has(name!)).toBe(true)
      for (const [, name] of text?.matchAll(/@(\S+)/g) ?? []) expect(this.#sets.has(name!)).toBe(true)
    }
  }
}

function isWithin(range: string, address: string): boolean {
  const [first, last = first] = range.split('-').map((one) => rangeOf(`${one}/32`)![0])
  return holds([[first!, last!]], address)
}
