/** Completes a remedy for a reader who is not root on the node that reported it. Pure. */

/** A role of `skein user add`, or `root` for a command that works only on the server itself. */
export type Need = 'viewer' | 'view' | 'edit' | 'operator' | 'cluster-admin' | 'root'

const list = (text: string): string[] => text.split(/,\s+/)

/** The commands that remedies name. test/checks/remedies.test.ts compares this with their declarations and their calls. */
export const commandsByNeed: Record<Need, string[]> = {
  viewer: list(`kubectl describe, kubectl events, kubectl get, kubectl top, skein bgp list, skein certificate list,
    skein connect list, skein dns list, skein health, skein ingress list, skein keys status,
    skein network --traffic, skein node list, skein oidc status, skein pool list, skein rollouts, skein secrets status,
    skein site check, skein status, skein volumes list, skein volumes show, skein why`),
  view: list('kubectl logs'),
  edit: list('kubectl delete, kubectl edit, kubectl patch, kubectl set'),
  operator: list(`kubectl uncordon, skein backup check, skein backup take, skein node restart, skein notify test,
    skein status --acknowledge, skein volumes backup, skein volumes promote`),
  'cluster-admin': list(`kubectl delete apiservice, kubectl delete mutatingwebhookconfiguration,
    kubectl delete validatingwebhookconfiguration, kubectl edit resourcequota, kubectl taint,
    kubectl annotate, kubectl apply, kubectl create, kubectl describe helmchart, kubectl label, skein audit,
    skein backup add-destination, skein backup save, skein backup schedule, skein bandwidth remove, skein bandwidth set,
    skein conflicts, skein dashboard, skein dns add, skein failover enable, skein images pull, skein site home,
    skein images add, skein images list, skein images remove,
    skein keys admit,
    skein keys retire, skein keys rotate, skein lock add, skein lock approve, skein lock enable, skein lock test,
    skein lock rotate, skein log, skein manifests apply, skein monitoring, skein network check,
    skein node admit, skein node remove, skein node set,
    skein node settings, skein notify add, skein protect, skein recover, skein site lost, skein site rename,
    skein site takeover, skein support-bundle, skein time correct, skein undo,
    skein upgrade confirm, skein upgrade resume-reboots, skein user renew,
    skein upgrade resume, skein user revoke, skein volumes clone, skein volumes convert, skein volumes forget,
    skein volumes manifest, skein volumes purge, skein volumes restore, skein volumes undelete, skein witness set`),
  root: list(`dmesg, skein check, skein import status, skein install, skein rendezvous, skein uninstall, skein unlock,
    systemctl restart`),
}

/** These act on the node that serves them. In a warning about a node, they mean that node. */
export const nodeCommands = list(`skein backup check, skein backup take, skein dashboard, skein images add,
  skein images list, skein lock add, skein lock enable, skein lock test, skein manifests apply, skein network --traffic,
  skein network check, skein node restart, skein oidc status, skein site takeover, skein status,
  skein lock rotate, skein volumes manifest`)

const needs = new Map(
  Object.entries(commandsByNeed).flatMap(([need, commands]) => commands.map((command) => [command, need as Need])),
)
const longestFirst = [...needs.keys()].sort((a, b) => b.length - a.length)

/** A command that a text names, where it ends, and the rest of its clause. */
interface Mention {
  command: string
  end: number
  clause: string
}

function mentionsIn(text: string): Mention[] {
  return [...text.matchAll(/\b(?:skein|kubectl|systemctl|dmesg)\b/g)].flatMap(({ index }) => {
    const clause = text.slice(index).split(/[,;.](?: |$)/)[0]!
    const command = longestFirst.find((one) => clause.startsWith(one) && !/[\w-]/.test(clause.charAt(one.length)))
    return command ? { command, end: index + command.length, clause } : []
  })
}

export const commandsIn = (text: string): string[] => [...new Set(mentionsIn(text).map(({ command }) => command))]

/** Adds `--node` to the commands that act on one node, unless their clause already says where they run. */
export function withNode(remedy: string, node: string): string {
  return mentionsIn(remedy)
    .filter(({ command, clause }) => nodeCommands.includes(command) && !/ --node | on /.test(clause))
    .reduceRight((text, { end }) => `${text.slice(0, end)} --node ${node}${text.slice(end)}`, remedy)
}

interface Advice {
  remedy: string
  line: string
  scope: string
}

/** A warning of `node` as it is shown on other machines. */
export function fromNode<Warning extends Advice>(warning: Warning, node: string): Warning {
  const { scope, remedy: own, line } = warning
  if (scope !== 'node') return warning
  const remedy = withNode(own, node)
  if (remedy === own) return warning
  return { ...warning, remedy, line: line.endsWith(own) ? line.slice(0, -own.length) + remedy : line }
}

const needTexts: Partial<Record<Need, string>> = {
  view: 'the role view in the namespace',
  edit: 'the role edit in the namespace',
  operator: 'the role operator',
  'cluster-admin': 'the role cluster-admin',
  root: 'root on the server',
}

/** What the first command of this line needs. */
export function needOf(line: string): Need | undefined {
  const need = needs.get(commandsIn(line)[0] ?? '')
  return need === 'operator' && line.includes(' --force') ? 'cluster-admin' : need
}

/** Says which of the remedy's commands need more than the role `viewer`. */
export function withNeeds(remedy: string): string {
  const mentions = mentionsIn(remedy)
  const notes = Object.entries(needTexts).flatMap(([need, text]) => {
    const own = mentions.filter(({ clause }) => needOf(clause) === need)
    if (own.length === 0) return []
    if (own.length === mentions.length) return `needs ${text}`
    const names = [...new Set(own.map(({ command }) => command))]
    return `${names.join(' and ')} ${names.length === 1 ? 'needs' : 'need'} ${text}`
  })
  return notes.length === 0 ? remedy : `${remedy} (${notes.join('; ')})`
}
