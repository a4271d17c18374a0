/** The parameters of a StorageClass whose provisioner is Skein's volume driver. */
import { shortened } from '../../../../../api/object/short-text.ts'
import { preferMirrorAnnotation, protectedClassName, type VolumeSpec } from '../../../../../api/object/volume-kind.ts'
import type { StorageClass } from '../../../../../api/schema/generated/types/storage-v1.ts'
import { parseQuantity, quantityValue } from '../../../../../api/schema/quantity.ts'
import { durationMs } from '../../../../framework/duration.ts'
import { type SettingKey, SettingsSchema } from '../../../../framework/settings.ts'

export const maxCopies = 8

const oneOf = <Value extends string>(...values: Value[]): SettingKey<Value> => ({
  parse: (text, reject) => values.find((value) => value === text) ?? reject(`expected ${values.join(' or ')}`),
})

const seconds: SettingKey<number> = {
  parse(text, reject) {
    const value = (durationMs(text) ?? 0) / 1000
    return value >= 1 && value <= 30 * 86_400 ? value : reject('expected a duration from 1s to 30d, such as 5m')
  },
}

const copies: SettingKey<number> = {
  parse: (text, reject) =>
    /^\d$/.test(text) && Number(text) <= maxCopies ? Number(text) : reject(`expected a number from 0 to ${maxCopies}`),
}

const rate: SettingKey<number> = {
  parse(text, reject) {
    const value = parseQuantity(text) ? quantityValue(text) : 0
    return value >= 1000 && value <= 1e12
      ? value
      : reject('expected bytes per second from 1k to 1T, such as 500k or 20Mi')
  },
}

const schema = new SettingsSchema({
  keys: {
    mode: oneOf('copied', 'mirrored'),
    every: seconds,
    copies,
    failover: oneOf('manual', 'auto'),
    maxLoss: seconds,
    rate,
  },
})

export interface ClassSettings extends Pick<VolumeSpec, 'mode' | 'policy'> {
  /** The class must not be used unless this is empty. */
  problems: { field: string; value: string; message: string }[]
}

export const prefersMirror = ({ metadata }: StorageClass): boolean =>
  metadata?.annotations?.[preferMirrorAnnotation] === 'true'

export function readClass(storageClass: StorageClass): ClassSettings {
  const { metadata, parameters = {} } = storageClass
  const { values, problems: invalid, unknownKeys } = schema.inspect(parameters)
  const { mode = 'copied', every = 60, maxLoss = Math.max(300, 2 * every) } = values
  const failover = values.failover ?? (mode === 'mirrored' ? 'auto' : 'manual')
  const count = values.copies ?? (mode === 'mirrored' ? 0 : 1)
  const unknown = `unknown parameter; the parameters are ${Object.keys(schema.spec.keys).join(', ')}`
  invalid.push(...unknownKeys.slice(0, 8).map((key) => ({ key, message: unknown })))
  if (mode === 'copied' && failover === 'auto') {
    if (maxLoss <= every)
      invalid.push({
        key: 'maxLoss',
        message: `must be longer than every (${every}s), or no copy is ever recent enough`,
      })
    if (count === 0) invalid.push({ key: 'copies', message: 'automatic failover needs at least 1 copy' })
  }
  const problems = invalid.map(({ key, message }) => ({
    field: `parameters[${shortened(key)}]`,
    value: parameters[key] ?? '',
    message,
  }))
  const limit = values.rate === undefined ? {} : { rateBytesPerSecond: values.rate }
  // In a protected class, `failover: auto` means the mirror's failover.
  const isProtected = prefersMirror(storageClass) || metadata?.name === protectedClassName
  const loss = mode === 'copied' && failover === 'auto' && !isProtected ? { allowsLoss: true } : {}
  const policy = { everySeconds: every, copies: count, failover, maxLossSeconds: maxLoss, ...loss, ...limit }
  return { mode, policy, problems }
}
