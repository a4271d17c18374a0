/** Checks a request, and decides which pods it selects. Pure. */
import { AdminRefusal } from '../../../framework/admin-rpc.ts'
import type { PodRecord } from '../../../worker/log/pod-record.ts'
import type { LogRequest } from './rpc.ts'
import { defaultTailLines, maxTailLines } from './shared/results.ts'

/** The request that each node gets. */
export interface Query extends LogRequest {
  namespace: string
  namespaceUid: string
  tail: number
}

/** Limits what the worst text can cost for each byte of a log. */
const maxTextBytes = 200

const shortNames = new Map(
  Object.entries({
    po: 'pod',
    deploy: 'deployment',
    rs: 'replicaset',
    sts: 'statefulset',
    ds: 'daemonset',
    cj: 'cronjob',
  }),
)

/** Throws AdminRefusal. */
export function queryOf(request: LogRequest & { namespace: string }, namespaceUid: string): Query {
  const { workload, text = '', sinceUs = 0, untilUs, tail = defaultTailLines, follow } = request
  if (Buffer.byteLength(text) > maxTextBytes || text.includes('\n'))
    throw new AdminRefusal(`the text to search for must be one line of at most ${maxTextBytes} bytes`)
  if (!Number.isInteger(tail) || tail < 0 || tail > maxTailLines)
    throw new AdminRefusal(`a search returns 0 to ${maxTailLines} lines: use --until to get earlier ones`)
  if (untilUs !== undefined && follow) throw new AdminRefusal('give either --until or --follow')
  if (untilUs !== undefined && untilUs < sinceUs) throw new AdminRefusal('--until is before --since')
  return { ...request, namespaceUid, tail, workload: workload === undefined ? undefined : normalized(workload) }
}

/** Accepts kubectl's spellings. Any kind may control pods, such as an operator's. */
function normalized(workload: string): string {
  const [, given, name] = /^(?:([a-z0-9]+)(?:\.[a-z0-9.-]+)?\/)?([a-z0-9][a-z0-9.-]*)$/i.exec(workload) ?? []
  if (name === undefined) throw new AdminRefusal('expected a name, or KIND/NAME such as deployment/web')
  if (given === undefined) return name
  const kind = given.toLowerCase()
  const singular = [...shortNames.values(), 'job'].find((known) => `${known}s` === kind)
  return `${shortNames.get(kind) ?? singular ?? kind}/${name}`
}

export function selectsPod({ namespaceUid, workload }: Query, pod: PodRecord): boolean {
  if (pod.namespaceUid !== namespaceUid) return false
  // A gap in the logs of a whole namespace has no pod's name.
  if (workload === undefined || pod.name === '') return true
  return [`pod/${pod.name}`, ...pod.workloads].some((one) => one === workload || one.endsWith(`/${workload}`))
}
