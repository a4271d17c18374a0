import type { ApiObject } from '../../../../api/object/object.ts'
import type { Finding } from '../../../../api/object/object-check.ts'
import type { ConfigMap } from '../../../../api/schema/generated/types/core-v1.ts'
import { durationMs } from '../../../framework/duration.ts'
import { type Reject, type SettingsData, SettingsSchema, settingsNamespace } from '../../../framework/settings.ts'
import { invalidValue, systemConfigMapCheck } from '../../../framework/settings-checks.ts'
import type { Declaration } from '../../../framework/state/declaration.ts'
import { configMap, secretSettings } from '../../../framework/state/objects.ts'
import {
  acceptedRisksName,
  acknowledgementsName,
  maxAcknowledgements,
  parseAcknowledgement,
} from './acknowledgement.ts'
import { templateProblem } from './model/alert-event.ts'
import { detectFormat, webhookFormats } from './webhook-formats.ts'

/** Each receiver is a Secret of this type. */
export const receiverSecrets = { namespace: settingsNamespace, type: 'skein.local/notify', prefix: 'skein-notify-' }

const keysOf = {
  webhook: ['webhook', 'format', 'routing-key', 'template', 'token', 'ca.crt', 'after'],
  heartbeat: ['heartbeat', 'token', 'ca.crt', 'every'],
  mail: ['mail', 'smtp', 'from', 'user', 'password', 'tls', 'ca.crt', 'after'],
}

const expectedServer = 'expected HOST[:PORT] or smtps://HOST[:PORT]; give the user and password separately'
const isMailAddress = (text: string) => /^[^\s@<>"]+@[^\s@<>"]+$/.test(text)
const notEmpty = (text: string, reject: Reject) => text || reject('expected a value: give one, or leave the key out')

function parseUrl(text: string, reject: Reject): URL | undefined {
  const url = URL.parse(text)
  return url !== null && ['http:', 'https:'].includes(url.protocol)
    ? url
    : reject('expected a URL that begins with https:// or http://')
}

function parseDelay(text: string, reject: Reject): number | undefined {
  const delayMs = durationMs(text) ?? 0
  return delayMs >= 5000 && delayMs <= 24 * 3600_000 ? delayMs : reject('expected from 5s to 1d, such as 5m')
}

export const receiverSchema = new SettingsSchema({
  isSecret: true,
  keys: {
    webhook: { parse: parseUrl },
    format: {
      parse: (text, reject) =>
        webhookFormats.find((one) => one === text) ?? reject(`expected one of ${webhookFormats.join(', ')}`),
    },
    'routing-key': {
      parse: (text, reject) =>
        /^\w{32}$/.test(text) ? text : reject("expected PagerDuty's integration key of 32 characters"),
    },
    template: {
      parse(text, reject) {
        const problem = templateProblem(text)
        return problem ? reject(problem) : text
      },
    },
    heartbeat: { parse: parseUrl },
    every: { parse: parseDelay },
    token: { parse: (text, reject) => (/^[!-~]+$/.test(text) ? text : reject('expected one word')) },
    mail: {
      parse(text, reject) {
        const to = text.split(/[\s,;]/).filter(Boolean)
        return to.length > 0 && to.every(isMailAddress) ? to : reject('expected addresses such as ann@example.org')
      },
    },
    smtp: {
      parse(text, reject) {
        const url = URL.parse(text.includes('://') ? text : `smtp://${text}`)
        const isServer = url?.hostname && ['smtp:', 'smtps:'].includes(url.protocol)
        return isServer && !url.username && !url.password && !url.search ? url : reject(expectedServer)
      },
    },
    tls: {
      parse: (text, reject) =>
        text === 'required' || text === 'optional' ? text : reject('expected required or optional'),
    },
    from: {
      parse: (text, reject) => (isMailAddress(text) ? text : reject('expected an address such as ann@example.org')),
    },
    user: { parse: notEmpty },
    password: { parse: notEmpty },
    'ca.crt': {
      parse: (text, reject) =>
        text.includes('-----BEGIN CERTIFICATE-----') ? text : reject('expected certificates as PEM'),
    },
    after: { default: '1m', parse: parseDelay },
  },
  checkCombination,
  refusesUnknownKeys: true,
  unknownKeyEffect: 'While the key is there, this release sends no alerts to this receiver',
})

function checkCombination(data: SettingsData, reject: (key: string, message: string) => void): void {
  const has = (key: string) => data[key] !== undefined
  if (!has('heartbeat') && has('webhook') === has('mail')) {
    for (const key of has('mail') ? ['webhook', 'mail'] : ['webhook'])
      reject(key, 'expected either webhook or mail, or a heartbeat')
    return
  }
  const kind = (['heartbeat', 'mail', 'webhook'] as const).find(has)!
  for (const key of [...new Set(Object.values(keysOf).flat())].filter(
    (each) => has(each) && !keysOf[kind].includes(each),
  )) {
    reject(key, `${key} cannot be used with ${kind}: expected ${keysOf[kind].join(', ')}`)
  }
  const url = URL.parse(data.webhook ?? '')
  const [body, otherBody] = ['format', 'routing-key', 'template'].filter(has)
  if (otherBody) reject(otherBody, `${otherBody} cannot be used with ${body}`)
  if (!body && url?.hostname.endsWith('.pagerduty.com') && url.pathname === '/v2/enqueue')
    reject('webhook', 'PagerDuty needs a routing-key: give the integration key with --routing-key-file')
  if (
    url &&
    !has('template') &&
    (data.format?.trim() ?? detectFormat(url)) === 'telegram' &&
    !url.searchParams.get('chat_id')
  )
    reject('webhook', 'expected a Telegram URL that ends with /sendMessage?chat_id=ID')
  if (kind !== 'mail') return
  if (data.tls?.trim() === 'optional' && (has('user') || has('ca.crt') || /^\s*smtps:|:465\s*$/.test(data.smtp ?? '')))
    reject('tls', 'tls: expected required, because a login, a CA and implicit TLS need a valid certificate')
  if (!has('smtp')) reject('smtp', `smtp: ${expectedServer}`)
  if (has('user') !== has('password'))
    reject(has('user') ? 'password' : 'user', 'user and password must be given together')
  const user = data.user?.trim()
  if (!has('from') && user?.includes('@') && !isMailAddress(user)) {
    reject('user', 'user is the sender unless from is given: expected an address such as ann@example.org')
  }
}

function acknowledgementFindings(data: SettingsData): Finding[] {
  const entries = Object.entries(data)
  if (entries.length > maxAcknowledgements) {
    const message = `Too many: ${entries.length}: must have at most ${maxAcknowledgements} items`
    return [{ severity: 'error', reason: 'FieldValueTooMany', field: 'data', message }]
  }
  return entries.flatMap(([key, value = '']) => {
    try {
      parseAcknowledgement(value)
      return []
    } catch (error) {
      const isUnchanged = (stored: ApiObject) => (stored as ConfigMap).data?.[key] === value
      return invalidValue(
        `data[${key}]`,
        value,
        `${(error as Error).message}; use skein status --acknowledge`,
        isUnchanged,
      )
    }
  })
}

export const state = (): Declaration[] => [
  configMap('skein-application-warnings', { isManaged: true, about: "The leader's warnings about applications." }),
  secretSettings(receiverSecrets, receiverSchema, {
    otherName: 'error',
    about:
      'One receiver of [alerts](../tasks/alerts.md), with one of `webhook`, `mail` and `heartbeat`. `skein notify add` writes this object.',
    keys: {
      webhook: 'The URL of the webhook. Skein only ever displays its host, and does not follow redirects.',
      format:
        'The [message format](../tasks/alerts.md#chat-services) of the webhook. By default it is detected from the URL.',
      'routing-key': 'The integration key for [PagerDuty](../tasks/alerts.md#pagerduty).',
      template: 'A [JSON template](../tasks/alerts.md#templates) for the request that is sent for each alert.',
      heartbeat: "The URL of a dead man's switch.",
      every: 'The interval of the heartbeat, from `5s` to `1d`. The default is `5m`.',
      token: 'Sent to the webhook as `Authorization: Bearer`.',
      mail: 'The email addresses of the recipients.',
      smtp: 'The mail server as `HOST[:PORT]`. The default port is 587 with a login and 25 without. Use `smtps://HOST` or port 465 for implicit TLS.',
      tls: 'With `required`, mail goes only to a server with a valid certificate. With `optional` or without this key, a server without a login or `ca.crt` is not verified.',
      from: 'The email address of the sender.',
      user: 'The SMTP login. Skein sends it only over TLS, to a server with a valid certificate.',
      password: 'The password for `user`.',
      'ca.crt': "The CA for the server's certificate, if that CA is not publicly trusted.",
      after: 'How long a warning must last before the alert is sent, from `5s` to `1d`.',
    },
  }),
  configMap(acknowledgementsName, {
    isManaged: true,
    about: 'The warnings that `skein status --acknowledge` has acknowledged.',
    check: systemConfigMapCheck(acknowledgementsName, acknowledgementFindings),
  }),
  configMap(acceptedRisksName, {
    isManaged: true,
    about: 'The risks that `skein status --acknowledge` has accepted.',
    check: systemConfigMapCheck(acceptedRisksName, acknowledgementFindings),
  }),
]
