import type { Pod } from '../../api/schema/generated/types/core-v1.ts'
import { claimed, scriptPod } from '../lab/script-pod.ts'
import type { Server } from '../lab/server.ts'
import { create, logged } from './copied-volumes.ts'

/** Appends its name to the file `names` of a PVC, and prints the file in one line. */
export const appendingPod = (name: string, pvc: string, node: Server): Pod =>
  scriptPod(name, `echo ${name} >>/data/names; echo names: $(cat /data/names)`, {
    mounts: [{ name: pvc, mountPath: '/data' }],
    volumes: [claimed(pvc)],
    nodeSelector: { 'kubernetes.io/hostname': node.name },
    restartPolicy: 'Never',
  })

/** Runs such a pod on the node, deletes it, and returns the names. */
export async function append(name: string, pvc: string, node: Server): Promise<string> {
  await create(node, appendingPod(name, pvc, node))
  const [, names] = await logged(node, name, /names: (.*)/)
  await node.kubectl(['delete', 'pod', name])
  return names!
}
