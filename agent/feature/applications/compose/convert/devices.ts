import { deviceVolumePrefix } from '../../../../worker/container-config/host-devices.ts'
import type { ServiceContext } from './context.ts'
import { shortHash } from './names.ts'
import type { Setting } from './setting.ts'
import type { podVolumes } from './volumes.ts'

const permissions = /^[rwm]{1,3}$/

/** Reads `SOURCE[:TARGET][:PERMISSIONS]` or the long syntax. */
function deviceOf(item: Setting): { source: string; target?: string; access?: string } {
  if (typeof item.tree !== 'string')
    return {
      source: item.get('source').required(),
      target: item.get('target').text(),
      access: item.get('permissions').text(),
    }
  const [source = '', second, third, excess] = item.tree.split(':')
  if (excess !== undefined)
    item.fail('expected SOURCE:TARGET:PERMISSIONS; write a path with colons as source and target')
  return second && permissions.test(second) ? { source, access: second } : { source, target: second, access: third }
}

export function devicesOf({ service }: ServiceContext): ReturnType<typeof podVolumes> {
  const result: ReturnType<typeof podVolumes> = { volumes: [], volumeMounts: [] }
  for (const item of service.get('devices').items()) {
    const { source, target, access = 'rwm' } = deviceOf(item)
    const mountPath = target || source
    if (!source.startsWith('/dev/')) {
      item.unsupported(
        'only paths below /dev are passed on; request other devices as resources in the manifests of --print',
      )
      continue
    }
    if (!mountPath.startsWith('/')) item.fail(`the path in the container must be absolute, not "${mountPath}"`)
    if (!permissions.test(access)) item.fail(`expected permissions such as rwm, not "${access}"`)
    const name = deviceVolumePrefix + shortHash(mountPath)
    if (result.volumes.some((other) => other.name === name)) {
      item.note(`an earlier entry already provides ${mountPath}`)
      continue
    }
    result.volumes.push({ name, hostPath: { path: source } })
    result.volumeMounts.push({ name, mountPath, readOnly: !access.includes('w') || undefined })
  }
  return result
}
