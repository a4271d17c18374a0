import type { AuditLog } from '../../../api/server/audit/audit.ts'
import { type AuditEvent, microTime } from '../../../api/server/audit/event.ts'
import type { Clock } from '../../../mesh/clock/clock.ts'
import type { Finish, PreparedCall } from '../../framework/admin-api/dispatch.ts'
import { adminGroup, callsPath } from '../../framework/admin-api/wire.ts'
import { rootUserName } from '../../framework/author/command-author.ts'

/** Writes the events that the API server writes for a user's call. Root's commands must work without that server, and on a failing disk. */
export function auditRootCall(log: AuditLog, clock: Clock, { name, annotations }: PreparedCall): Finish {
  const [auditID, received] = [crypto.randomUUID(), microTime(clock.nowMs())]
  const write = (stage: AuditEvent['stage'], code = 200, message?: string) => {
    const event: AuditEvent = {
      kind: 'Event',
      apiVersion: 'audit.k8s.io/v1',
      level: 'Metadata',
      auditID,
      stage,
      requestURI: callsPath + name,
      verb: 'create',
      user: { username: rootUserName },
      objectRef: { resource: 'calls', name, apiGroup: adminGroup, apiVersion: 'v1' },
      responseStatus: { metadata: {}, message, code },
      requestReceivedTimestamp: received,
      stageTimestamp: microTime(clock.nowMs()),
      annotations,
    }
    void log.write(JSON.stringify(event))
  }
  write('ResponseStarted')
  return (failure) => write('ResponseComplete', failure?.code, failure?.message)
}
