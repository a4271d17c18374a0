/** No grant takes TCP port 22 from a program of the host, because the administrator would be locked out. Pure. */
import type { Node } from '../../../api/schema/generated/types/core-v1.ts'
import { type Listener, reportAnnotation, reportOf } from './node-report.ts'

export const sshPort = { protocol: 'TCP', port: 22 }

/** A socket of a pod has a namespace. */
export const isSshListener = ({ protocol, port, namespace }: Listener): boolean =>
  protocol === sshPort.protocol && port === sshPort.port && namespace === undefined

/** False if an earlier release gave the port to a Service or pod, for as long as that still has it. */
export const keepsSshPort = (node: Node | undefined): boolean =>
  node?.metadata?.annotations?.[reportAnnotation] === undefined || reportOf(node).keepsSshPort === true
