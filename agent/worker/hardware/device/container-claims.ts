import type { Container, Pod } from '../../../../api/schema/generated/types/core-v1.ts'
import { podClaimName } from '../../../../api/schema/resource-claims.ts'
import type { AllocationCheckpoint, ClaimedDevice, ClaimInfo } from '../allocation/checkpoint.ts'

export interface ContainerClaim {
  /** The name in the container's status; absent for the claim that backs an extended resource. */
  title?: string
  claim: ClaimInfo
  devices: ClaimedDevice[]
}

/** The parts of the pod's prepared ResourceClaims that one container uses. */
export function claimsOfContainer(pod: Pod, container: Container, holdings: AllocationCheckpoint): ContainerClaim[] {
  const { claims } = holdings.of(pod.metadata!.uid!)
  const part = (claimName: unknown, request: string | undefined, title?: string): ContainerClaim[] => {
    const claim = claims.find(({ name }) => name === claimName)
    const isMeant = ({ requests }: ClaimedDevice) =>
      !request || requests.length === 0 || requests.some((one) => one.split('/')[0] === request)
    return claim?.prepared ? [{ title, claim, devices: claim.prepared.devices.filter(isMeant) }] : []
  }
  const named = (container.resources?.claims ?? []).flatMap(({ name, request }) => {
    const entry = pod.spec!.resourceClaims?.find((one) => one.name === name)
    return part(entry && podClaimName(pod, entry), request, request ? `claim:${name}/${request}` : `claim:${name}`)
  })
  const { resourceClaimName, requestMappings = [] } = pod.status?.extendedResourceClaimStatus ?? {}
  const mapped = requestMappings.filter(({ containerName }) => containerName === container.name)
  return [...named, ...mapped.flatMap(({ requestName }) => part(resourceClaimName, requestName))]
}
