/** Builds S3 requests with AWS Signature Version 4. Bun's client cannot send the checksum that Object Lock requires. Pure. */

import { createHmac } from 'node:crypto'
import type { Pace } from '../../../../framework/bulk/bulk-transfers.ts'
import type { Credentials } from './credentials.ts'

export interface S3Access {
  /** Without a final slash. */
  bucketUrl: string
  region: string
  keyId: string
  secret: string
  sessionToken?: string
  /** For the bodies of requests and responses. */
  pace?: Pace
}

export interface S3Request {
  method: 'GET' | 'HEAD' | 'PUT' | 'POST' | 'DELETE'
  key?: string
  query?: Record<string, string>
  /** With lower-case names. */
  headers?: Record<string, string>
  body?: Buffer<ArrayBuffer>
}

export function accessOf(bucket: string, credentials: Credentials): S3Access {
  const { AWS_ACCESS_KEY_ID: keyId, AWS_SECRET_ACCESS_KEY: secret, AWS_REGION: region } = credentials
  const endpoint = credentials.AWS_ENDPOINT_URL || (region && `https://s3.${region}.amazonaws.com`)
  if (!keyId || !secret || !endpoint)
    throw new Error('its credentials need AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY, and AWS_ENDPOINT_URL or AWS_REGION')
  const url = URL.parse(endpoint.includes('://') ? endpoint : `https://${endpoint}`)
  if (url === null || !['http:', 'https:'].includes(url.protocol))
    throw new Error(
      'check AWS_ENDPOINT_URL and AWS_REGION: expected values such as https://s3.example.org and eu-west-1',
    )
  const base = url.host + url.pathname.replace(/\/$/, '')
  const bucketUrl = `${url.protocol}//${credentials.S3_ADDRESSING_STYLE === 'virtual' ? `${bucket}.${base}` : `${base}/${bucket}`}`
  if (!URL.canParse(bucketUrl)) throw new Error('S3_ADDRESSING_STYLE=virtual needs a host name in AWS_ENDPOINT_URL')
  return { bucketUrl, region: region || 'us-east-1', keyId, secret, sessionToken: credentials.AWS_SESSION_TOKEN }
}

const encoded = (text: string) =>
  encodeURIComponent(text).replace(/[!'()*]/g, (one) => `%${one.charCodeAt(0).toString(16).toUpperCase()}`)
const hmac = (key: Buffer, text: string): Buffer => createHmac('sha256', key).update(text).digest()

export function signRequest(
  access: S3Access,
  request: S3Request,
  nowMs: number,
): { url: URL; headers: Record<string, string> } {
  const { method, key = '', query = {}, body } = request
  const search = Object.keys(query)
    .sort()
    .map((name) => `${name}=${encoded(query[name]!)}`)
    .join('&')
  const url = new URL(`${access.bucketUrl}/${key.split('/').map(encoded).join('/')}${search && `?${search}`}`)
  const time = `${new Date(nowMs).toISOString().slice(0, 19).replace(/[-:]/g, '')}Z`
  const digest = Bun.SHA256.hash(body ?? '', 'hex')
  const headers: Record<string, string> = {
    ...request.headers,
    host: url.host,
    'x-amz-content-sha256': digest,
    'x-amz-date': time,
    // More S3-compatible servers accept this than the newer x-amz-checksum headers.
    ...(method === 'PUT' && { 'content-md5': Bun.MD5.hash(body ?? '', 'base64') }),
    ...(access.sessionToken && { 'x-amz-security-token': access.sessionToken }),
  }
  const names = Object.keys(headers).sort()
  const canonical = [
    method,
    url.pathname,
    search,
    ...names.map((name) => `${name}:${headers[name]}`),
    '',
    names.join(';'),
    digest,
  ]
  const scope = [time.slice(0, 8), access.region, 's3', 'aws4_request']
  const text = ['AWS4-HMAC-SHA256', time, scope.join('/'), Bun.SHA256.hash(canonical.join('\n'), 'hex')].join('\n')
  const signature = [...scope, text].reduce(hmac, Buffer.from(`AWS4${access.secret}`)).toString('hex')
  const authorization = `AWS4-HMAC-SHA256 Credential=${access.keyId}/${scope.join('/')}, SignedHeaders=${names.join(';')}, Signature=${signature}`
  return { url, headers: { ...headers, authorization } }
}
