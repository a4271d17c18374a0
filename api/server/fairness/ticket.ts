import type { UserInfo } from '../../object/user.ts'
import type { RequestInfo } from '../request/request-info.ts'
import type { QueueTarget as RequestPlace } from '../request/seat.ts'
import type { FlowTarget } from './configuration.ts'
import type { Flow } from './flow.ts'
import type { Ticket } from './priority-level.ts'

/** A request with the attributes that classify it. */
export interface ClassifiedRequest {
  request: Request
  info: RequestInfo
  user: UserInfo
  place?: RequestPlace
}

/** As the queues have it. */
export interface FairTicket extends Ticket {
  place: FlowTarget
  flow: Flow
  visitor: ClassifiedRequest
  arrivedMs: number
}
