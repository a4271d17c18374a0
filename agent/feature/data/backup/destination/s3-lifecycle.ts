/** Finds the lifecycle rule of a bucket that would destroy backups. Volume backups reuse files of any age. */
import type { ExpiryCheck } from './destination.ts'
import { elements, type S3Error, send, textOf } from './s3-client.ts'
import type { S3Access } from './s3-signature.ts'

/** Objects in these classes cannot be read without a request to restore them. */
const archiveClasses = ['GLACIER', 'DEEP_ARCHIVE']
const maxNameLength = 80

const ruleText = (id: string, effect: string): string =>
  `the bucket's lifecycle rule ${JSON.stringify(id.slice(0, maxNameLength))} ${effect}`

/**
 * Judges the response of GetBucketLifecycleConfiguration for the keys that begin with `keyPrefix`. Rules for noncurrent
 * versions, delete markers and incomplete uploads are harmless. Skein's objects have no tags, and every size. Pure.
 */
export function harmfulRule(configuration: string, keyPrefix: string): string | undefined {
  for (const rule of elements(configuration, 'Rule')) {
    const prefix = textOf(rule, 'Prefix')
    const overlaps = keyPrefix.startsWith(prefix) || prefix.startsWith(keyPrefix)
    if (textOf(rule, 'Status') !== 'Enabled' || !overlaps || textOf(rule, 'Key') !== '') continue
    const [expiration = ''] = elements(rule, 'Expiration')
    if (Number(textOf(expiration, 'Days')) > 0 || textOf(expiration, 'Date') !== '')
      return ruleText(textOf(rule, 'ID'), 'deletes files that backups still need')
    if (elements(rule, 'Transition').some((one) => archiveClasses.includes(textOf(one, 'StorageClass'))))
      return ruleText(textOf(rule, 'ID'), 'archives files, which Skein then cannot read')
  }
}

/**
 * Reading the rules needs the permission s3:GetLifecycleConfiguration, and not every server supports it. Without them, the
 * header x-amz-expiration of a stored file can still reveal a rule. Never rejects.
 */
export async function checkLifecycle(access: S3Access, keyPrefix: string, sampleKey?: string): Promise<ExpiryCheck> {
  const { body = '', status } = await send(access, { method: 'GET', query: { lifecycle: '' } }).then(
    (response) => ({ body: String(response.body), status: 200 }),
    (error: S3Error) => ({ body: undefined, status: error.status }),
  )
  if (/<\w*LifecycleConfiguration/.test(body)) return { isKnown: true, problem: harmfulRule(body, keyPrefix) }
  // A failure leaves the result unknown.
  const sample = sampleKey ? await send(access, { method: 'HEAD', key: sampleKey }).catch(() => undefined) : undefined
  const expiration = sample?.headers.get('x-amz-expiration') ?? ''
  if (!expiration.includes('expiry-date=')) return { isKnown: status === 404 }
  const [, id = ''] = /rule-id="([^"]*)"/.exec(expiration) ?? []
  return { isKnown: true, problem: ruleText(id, 'deletes files that backups still need') }
}
