import { printable, printableName } from '../../../../mesh/logger/printable.ts'
import { nodeAnnotation, requestAnnotation } from '../../../framework/admin-api/wire.ts'
import { declareDataDirectory, nodeLines, type RunningNodeFlags } from '../../../framework/command/running-node.ts'
import { isBareDate, parseTime } from '../../../framework/command/time.ts'
import { CommandError, type CommandModule, usageStatus } from '../../../framework/command.ts'
import type { SeenEvent } from './event-query.ts'
import { auditEventsCall } from './rpc.ts'

interface AuditFlags extends RunningNodeFlags {
  since?: string
  follow?: boolean
  user?: string
  namespace?: string
}

const sinceForms = 'a duration such as 2h, or a time such as 2026-01-31T08:00:00Z or "yesterday 14:00"'

export const command: CommandModule<AuditFlags> = {
  description: "The events of all nodes are merged, oldest first. The exit status is 1 if a node's events are missing.",
  examples: {
    'skein audit --since 2h --namespace shop': 'Show the requests of the last two hours in one namespace.',
    'skein audit --user ann --follow': "Show a user's requests, and keep printing new ones.",
  },
  declare(command) {
    command
      .option('--since <time>', `only later events: ${sinceForms}`)
      .option('--follow', 'keep printing new events until interrupted')
      .option('--user <name>', 'only requests by this user, including those that impersonate the user')
      .option('-n, --namespace <name>', 'only requests in this namespace')
    declareDataDirectory(command)
  },
  async run(flags, _args, context) {
    const { since, follow, user, namespace } = flags
    const query = { follow, user, namespace, since: since === undefined ? undefined : timeOf(since) }
    let isComplete = true
    let isEmpty = true
    for await (const line of nodeLines(flags, auditEventsCall, query)) {
      const entry = JSON.parse(line) as ShownEvent | { node: string; problem: string }
      if ('problem' in entry) {
        isComplete = false
        context.log.warn('the events of a node are missing', { node: entry.node, why: entry.problem })
      } else {
        isEmpty = false
        if (context.output === 'json') context.print(line)
        else if (entry.stage !== 'RequestReceived') context.print(eventText(entry))
      }
    }
    if (isEmpty && isComplete) context.log.info('no matching requests were recorded under the audit policy')
    return isComplete ? 0 : 1
  },
}

/** For compatibility, a bare date is in UTC, and every form that JavaScript parses is accepted. */
export function timeOf(text: string): string {
  const time = new Date((isBareDate(text) ? undefined : parseTime(text, new Date())) ?? text)
  if (Number.isNaN(time.getTime())) throw new CommandError(`--since ${text}: expected ${sinceForms}`, usageStatus)
  return time.toISOString()
}

interface ShownEvent extends SeenEvent {
  node: string
  stage: string
  verb: string
  requestURI: string
  annotations?: Record<string, string>
  responseStatus?: { code?: number; message?: string }
}

/** One line with the time, node, user, action and result. */
export function eventText(event: ShownEvent): string {
  const { node, stage, stageTimestamp, verb, user, impersonatedUser, objectRef, responseStatus = {} } = event
  const who = user?.username ?? 'unknown user'
  const as = impersonatedUser ? ` as ${impersonatedUser.username}` : ''
  const { code = 0, message } = responseStatus
  const how = code >= 400 && message ? `${code} ${message}` : `${code}`
  const isBegun = stage === 'ResponseStarted' && code < 400
  const what = objectRef ? objectText(objectRef) : event.requestURI
  const { [requestAnnotation]: call, [nodeAnnotation]: target } = event.annotations ?? {}
  const action = call === undefined ? `${verb} ${what}` : `${call}${target ? ` on ${target}` : ''}`
  const line = `${stageTimestamp.slice(0, 19)}Z ${node} ${printableName(who + as)}: ${action}: ${how}${isBegun ? ', begun' : ''}`
  // Users choose names and messages, so control characters must not reach the terminal.
  return printable(line)
}

function objectText({ resource = '', apiGroup, subresource, namespace, name }: NonNullable<SeenEvent['objectRef']>) {
  const kind = `${resource}${apiGroup ? `.${apiGroup}` : ''}${subresource ? `/${subresource}` : ''}`
  const isNamespace = resource === 'namespaces'
  return [kind, [isNamespace ? undefined : namespace, name].filter(Boolean).join('/')].filter(Boolean).join(' ')
}
