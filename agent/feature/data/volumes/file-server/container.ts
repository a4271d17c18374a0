import type { Container } from '../../../../../api/schema/generated/types/core-v1.ts'
import { fileServerImageName } from '../../../../worker/oci/file-server-image.ts'
import { fileServerState } from '../../../../worker/volume/replicated/file-server-state.ts'

export interface FileServerSettings {
  /** The pod's `copied` or `mirrored` volume. The container does not start with any other kind of volume. */
  volumeName: string
  /** Equal on all nodes that may serve the volume. A client treats servers with the same ID as one server. */
  serverId: string
  /** From 1 to 65535. It is part of every file handle, so another number makes all mounts stale. */
  exportId: number
  /** IPv4 or IPv6. */
  address: string
  port: number
}

/** What clients mount. It has the ID, so that a client with an outdated port never mounts another volume. */
export const fileServerPath = (serverId: string): string => `/${serverId}`

/** With `hard`, processes wait for a failover instead of getting errors. */
export const fileServerMountOptions: readonly string[] = ['vers=4.2', 'hard', 'timeo=100', 'retrans=2']

/** The NFS server of one volume. Every client that reaches it from a port below 1024 has full access to the files. */
export function fileServerContainer({ volumeName, serverId, exportId, address, port }: FileServerSettings): Container {
  if (!/^\w[\w.-]*$/.test(serverId)) throw new Error(`${JSON.stringify(serverId)} is not a valid ID of a file server`)
  const variables = { SERVER_ID: serverId, EXPORT_ID: exportId, ADDRESS: address, PORT: port }
  return {
    name: 'file-server',
    image: fileServerImageName,
    // After an upgrade, the node has another image under this name.
    imagePullPolicy: 'Always',
    env: Object.entries(variables).map(([name, value]) => ({ name, value: `${value}` })),
    resources: { requests: { cpu: '10m', memory: '64Mi' } },
    securityContext: {
      readOnlyRootFilesystem: true,
      allowPrivilegeEscalation: false,
      capabilities: {
        drop: ['ALL'],
        // It opens files by handle, and acts as the client's user.
        add: ['CHOWN', 'DAC_OVERRIDE', 'DAC_READ_SEARCH', 'FOWNER', 'FSETID', 'SETGID', 'SETUID'],
      },
    },
    volumeMounts: [
      { name: volumeName, mountPath: '/export' },
      { name: volumeName, mountPath: '/state', subPath: fileServerState },
    ],
  }
}
