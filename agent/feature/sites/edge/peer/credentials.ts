import { edgeReads } from '../../../../../api/auth/node/edge-rules.ts'
import { NodeGraph } from '../../../../../api/auth/node/node-graph.ts'
import { isMirrorPod, podReferences } from '../../../../../api/auth/node/references.ts'
import { pods, secrets, serviceaccounts } from '../../../../../api/schema/generated/resources.ts'
import type { Pod } from '../../../../../api/schema/generated/types/core-v1.ts'
import type { ExposedCredential } from '../protocol/rpc.ts'

/** The credentials that the authorizer lets these edge nodes use. */
export function exposedCredentials(view: NodeGraph['view'], nodes: readonly string[]): ExposedCredential[] {
  const podsByNode = Map.groupBy(
    (view.list(pods) as unknown as Pod[]).filter((pod) => !isMirrorPod(pod)),
    ({ spec }) => spec?.nodeName,
  )
  const candidates = [secrets, serviceaccounts].flatMap((ref) =>
    view
      .list(ref)
      .map(({ metadata: { namespace = '', name = '' } }) => ({ group: '', resource: ref.resource, namespace, name })),
  )
  return nodes.flatMap((node) => {
    const graph = new NodeGraph(view, node)
    return candidates.flatMap((candidate): ExposedCredential | [] => {
      const { resource, namespace, name } = candidate
      const isSecret = resource === secrets.resource
      if (!(isSecret ? edgeReads.secrets!(candidate, graph) : graph.isReferenced(resource, namespace, name))) return []
      const users = (podsByNode.get(node) ?? []).filter(
        (pod) =>
          pod.metadata?.namespace === namespace &&
          podReferences(pod).some((one) => one[0] === resource && one[1] === name),
      )
      return {
        node,
        kind: isSecret ? 'Secret' : 'ServiceAccount',
        namespace,
        name,
        pods: users.map((pod) => pod.metadata!.name!),
      }
    })
  })
}
