import type { Client } from '../../../../../api/client/client.ts'

/** Gives a deleted Volume to the PVC `NAMESPACE/NAME`, if that still has this UID. */
export type Undelete = (volume: string, pvc: string, claimUid: string) => Promise<unknown>

/** Loads the code only when it is used. */
export function undeleteWith(client: Client): Undelete {
  return async (...request) => (await import('./trash.ts')).undeleteVolume(client, ...request)
}
