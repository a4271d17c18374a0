import type { Service } from '../../../../../api/schema/generated/types/core-v1.ts'
import { isAddressed } from '../../../../network/ownership/announcement-plan.ts'
import { hasPortClaims } from '../../../../network/ownership/claims.ts'

/** Present, and false, while a port or address that the Service asks for is not served everywhere. */
export const portsCondition = 'skein.local/PortsAvailable'

const hasRefusal = ({ status }: Service): boolean =>
  status?.conditions?.some(({ type }) => type === portsCondition) ?? false

/** Whether the controller may have to write something to this Service. */
export const isConcerned = (service: Service): boolean =>
  service.spec?.type === 'LoadBalancer' ||
  hasPortClaims(service) ||
  isAddressed(service) ||
  hasRefusal(service) ||
  !!service.metadata?.finalizers ||
  !!service.status?.loadBalancer?.ingress?.length
