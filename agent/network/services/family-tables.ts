import { type Family, familyOfText } from '../address/address.ts'
import { type Frontend, frontendFamily, type NodeFacts } from '../address/frontend.ts'
import { scriptFor } from '../nftables/table-family.ts'
import { type CleartextSenders, type RoutedTraffic, sendersOfFamily } from './guard.ts'
import { changeScript, hostGuardScript, isEmpty, tableScript } from './script.ts'
import { ServiceTable } from './table.ts'

const families: readonly Family[] = ['IPv4', 'IPv6']

/** The desired Service tables of both families. Only the tables of the cluster's families are written. Pure. */
export class FamilyTables {
  readonly #instance: string
  readonly #tables = { IPv4: new ServiceTable(), IPv6: new ServiceTable() }
  readonly #facts = new Map<Family, NodeFacts>()
  /** The families whose table in the kernel needs only the changes. */
  readonly #written = new Set<Family>()
  #senders: CleartextSenders = { links: [], sources: [], overlays: [] }
  #routed: RoutedTraffic = { podClients: [], servicePrefixes: [] }

  constructor(instance: string) {
    this.#instance = instance
  }

  /** The other family's table is not rebuilt, so its clients keep their session affinity. */
  addFamily(facts: NodeFacts): void {
    this.#facts.set(facts.family, facts)
    this.#written.delete(facts.family)
  }

  /** Returns whether anything has changed. */
  setRefusesTransit(family: Family, refusesTransit: boolean): boolean {
    const facts = this.#facts.get(family)
    if (facts === undefined || (facts.refusesTransit ?? false) === refusesTransit) return false
    this.addFamily({ ...facts, refusesTransit })
    return true
  }

  /** As `ServiceTable.set`. Leaves out a frontend with endpoints of the other family, which would fail every transaction. */
  set(owner: string, frontends: Frontend[]): Frontend[] {
    return families.flatMap((family) => {
      const fits = (one: Frontend) =>
        frontendFamily(one) === family && one.endpoints.every(({ address }) => familyOfText(address) === family)
      return this.#tables[family].set(owner, frontends.filter(fits)).map((one) => ({ ...one, family }))
    })
  }

  setSenders(senders: CleartextSenders): void {
    this.#senders = senders
    for (const family of families)
      this.#tables[family].setSenders(sendersOfFamily({ ...senders, ...this.#routed }, family))
  }

  /** Returns whether anything has changed. */
  setRouted(routed: RoutedTraffic): boolean {
    if (Bun.deepEquals(routed, this.#routed)) return false
    this.#routed = routed
    this.setSenders(this.#senders)
    return true
  }

  conflicts(): ReturnType<ServiceTable['conflicts']> {
    return families.flatMap((family) => this.#tables[family].conflicts())
  }

  /** One transaction with the changes since the last call, or with everything. Empty if there is nothing to do. */
  takeScript(isRebuild: boolean): string {
    if (isRebuild) this.#written.clear()
    return families.map((family) => this.#takeScriptOf(family)).join('')
  }

  #takeScriptOf(family: Family): string {
    const [table, facts, isWritten] = [this.#tables[family], this.#facts.get(family), this.#written.has(family)]
    const change = table.takeChange()
    this.#written.add(family)
    if (isWritten && isEmpty(change)) return ''
    if (facts === undefined) return family === 'IPv4' ? hostGuardScript(table.contents().senders, this.#instance) : ''
    return scriptFor(
      family,
      isWritten ? changeScript(change, this.#instance) : tableScript(table.contents(), facts, this.#instance),
    )
  }
}
