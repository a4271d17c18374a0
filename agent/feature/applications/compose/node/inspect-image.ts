import { Code } from '@connectrpc/connect'
import { AdminRefusal } from '../../../../framework/admin-rpc.ts'
import {
  connectRuntime,
  containerdHeaders,
  isCode,
  type RuntimeConnection,
  runtimeMessage,
} from '../../../../worker/runtime/connection.ts'
import { withRunningRuntime } from '../../../../worker/runtime/wait-for-runtime.ts'
import type { ImageHealthcheck } from '../convert/image-settings.ts'

/** Undefined if the node lacks the image. `volumes` are its VOLUME directories, unless the runtime does not tell them. `ports` are its exposed TCP ports. */
export type InspectImage = (
  image: string,
) => Promise<{ volumes?: string[]; ports?: number[]; healthcheck?: ImageHealthcheck } | undefined>

const timeoutMs = 15_000
/** containerd has the same limit for manifests. */
const maxConfigBytes = 4n * 2n ** 20n

export async function inspectImage(runtimeSocket: string, image: string): ReturnType<InspectImage> {
  const connection = connectRuntime(runtimeSocket)
  try {
    const status = await withRunningRuntime({ connection }, () =>
      connection.images.imageStatus({ image: { image }, verbose: true }, { timeoutMs }),
    )
    if (status.image === undefined) return undefined
    const { imageSpec } = JSON.parse(status.info.info ?? '{}') as {
      imageSpec?: { config?: { Volumes?: object; ExposedPorts?: object } }
    }
    const volumes = imageSpec && Object.keys(imageSpec.config?.Volumes ?? {})
    const exposed = Object.keys(imageSpec?.config?.ExposedPorts ?? {})
    const ports = exposed.flatMap((port) => Number(port.replace(/\/tcp$/, '')) || [])
    return { volumes, ports, healthcheck: await healthcheckOf(connection, status.image.id) }
  } catch (error) {
    if (error instanceof AdminRefusal) throw error
    throw new AdminRefusal(`the image ${image} cannot be inspected: ${runtimeMessage(error)}; see skein status`)
  } finally {
    connection.close()
  }
}

/** The CRI omits Docker's fields, so this reads the configuration, whose digest is the image's ID. Only containerd can. */
async function healthcheckOf({ content }: RuntimeConnection, digest: string): Promise<ImageHealthcheck | undefined> {
  const call = { headers: containerdHeaders, timeoutMs }
  const { info } = await content.info({ digest }, call).catch((error: unknown) => {
    if (isCode(error, Code.Unimplemented) || isCode(error, Code.NotFound)) return { info: undefined }
    throw error
  })
  if (info === undefined) return undefined
  if (info.size > maxConfigBytes) throw new Error('its configuration is larger than 4 MiB')
  const chunks = await Array.fromAsync(content.read({ digest }, call), ({ data }) => data)
  return (JSON.parse(Buffer.concat(chunks).toString()) as { config?: { Healthcheck?: ImageHealthcheck } }).config
    ?.Healthcheck
}
