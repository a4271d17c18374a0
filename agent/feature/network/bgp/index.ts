export { listSessionsCall } from './rpc.ts'
export { sessionsText } from './text.ts'
