import { tableName } from '../services/layout.ts'
import type { Change, Contents, Element } from './desired-rules.ts'
import { hairpinSet, mapOf } from './policy-table.ts'

/** The table of an instance's policies, beside that of its services: a change of one leaves the other alone. */
export const policyTableName = (instance: string): string => `${tableName(instance)}-policies`

/** Elements named in one nft command: keeps single lines short enough for its parser. */
const elementsACommand = 500

/**
 * What is forwarded is looked at once a connection, after services are translated and before addresses are hidden: egress
 * of the pod that sends, then ingress of the one that is sent to. The host's own packets are not forwarded, so that a
 * pod and its node always reach each other. `ownServices` are answered by the node itself, or by others in its place.
 */
const baseChains = (ownServices: readonly string[]): string[] => [
  `chain egress {
    type filter hook forward priority filter - 2;
    ct state established,related accept
    ip saddr . ip daddr @${hairpinSet} accept
    ${ownServices.length === 0 ? '' : `ct original ip daddr { ${ownServices.join(', ')} } accept`}
    ip saddr vmap @${mapOf.egress}
  }`,
  `chain ingress {
    type filter hook forward priority filter - 1;
    ct state established,related accept
    ip saddr . ip daddr @${hairpinSet} accept
    ip daddr vmap @${mapOf.ingress}
  }`,
]

/** nft commands of a change: one transaction, all or nothing. */
export function changeScript(change: Change, instance: string): string {
  const table = `ip ${policyTableName(instance)}`
  return lines([
    ...additions(change, table),
    ...elementCommands('delete', table, change.deleteElements),
    ...elementCommands('add', table, change.addElements),
    // Emptied first, since one may lead to another.
    ...change.deleteChains.map((name) => `flush chain ${table} ${name}`),
    ...change.deleteChains.map((name) => `delete chain ${table} ${name}`),
    ...change.deleteSets.map((name) => `delete set ${table} ${name}`),
  ])
}

/** nft commands that make the table anew with these contents, whatever was there before: one transaction. */
export function tableScript(contents: Contents, ownServices: readonly string[], instance: string): string {
  const table = `ip ${policyTableName(instance)}`
  const isBase = ({ name }: { name: string }) => name === hairpinSet || Object.values<string>(mapOf).includes(name)
  const [base, others] = [contents.addSets.filter(isBase), contents.addSets.filter((set) => !isBase(set))]
  return lines([
    removalScript(instance).trimEnd(),
    `table ${table} {`,
    ...base.map(({ name, type }) => `${kindOf(type)} ${name} { typeof ${type}; }`),
    ...baseChains(ownServices),
    '}',
    ...additions({ ...contents, addSets: others }, table),
    ...elementCommands('add', table, contents.addElements),
  ])
}

/** nft commands that leave nothing of the table. */
export function removalScript(instance: string): string {
  const table = `ip ${policyTableName(instance)}`
  return `add table ${table}\ndelete table ${table}\n`
}

const lines = (commands: string[]): string => `${commands.join('\n')}\n`

const kindOf = (type: string): string => (type.includes(':') ? 'map' : 'set')

const additions = ({ addSets, addChains }: Pick<Change, 'addSets' | 'addChains'>, table: string): string[] => [
  ...addSets.map(({ name, type }) => `add ${kindOf(type)} ${table} ${name} { typeof ${type}; }`),
  ...addChains.flatMap(({ name, rules }) => [
    `add chain ${table} ${name}`,
    ...rules.map((rule) => `add rule ${table} ${name} ${rule}`),
  ]),
]

function elementCommands(verb: 'add' | 'delete', table: string, elements: Element[]): string[] {
  return [...Map.groupBy(elements, ({ set }) => set)].flatMap(([set, members]) => {
    const commands: string[] = []
    for (let start = 0; start < members.length; start += elementsACommand) {
      const texts = members
        .slice(start, start + elementsACommand)
        .map(({ key, value }) => (value === undefined ? key : `${key} : ${value}`))
      commands.push(`${verb} element ${table} ${set} { ${texts.join(', ')} }`)
    }
    return commands
  })
}
