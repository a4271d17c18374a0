/** The request that each chat service expects. Pure. */
import { withoutMarkup } from './model/alert-event.ts'
import type { Notification } from './notification.ts'

export const webhookFormats = ['json', 'slack', 'teams', 'discord', 'ntfy', 'telegram', 'google-chat'] as const
export type WebhookFormat = (typeof webhookFormats)[number]

export interface WebhookRequest {
  /** A string is sent as plain text, and an object as JSON. */
  body: string | object
  /** Added to the URL unless it has them. */
  query?: Record<string, string>
  /** Parameters that are removed from the URL. */
  dropped?: string[]
}

/** URLs that can process Skein's own JSON keep it: Slack workflows, Discord's `/slack` endpoint and ntfy templates. */
export function detectFormat({ hostname, pathname, searchParams }: URL): WebhookFormat {
  const isAt = (...domains: string[]) => domains.some((domain) => `.${hostname}`.endsWith(`.${domain}`))
  if (isAt('hooks.slack.com') && pathname.startsWith('/services/')) return 'slack'
  if (isAt('logic.azure.com', 'api.powerplatform.com')) return 'teams'
  if (isAt('discord.com', 'discordapp.com') && !pathname.endsWith('/slack')) return 'discord'
  if (isAt('ntfy.sh') && !searchParams.has('template') && !searchParams.has('tpl')) return 'ntfy'
  if (isAt('api.telegram.org')) return 'telegram'
  return isAt('chat.googleapis.com') ? 'google-chat' : 'json'
}

/** Warnings can quote what tenants wrote, so no format lets the text mention people or disguise a link. */
export function webhookRequest(format: WebhookFormat, url: URL, message: Notification): WebhookRequest {
  const { text, cluster, wrong } = message
  const escaped = withoutMarkup(text).replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;')
  switch (format) {
    case 'json':
      return { body: { ...message, text: escaped } }
    case 'slack':
      return { body: { text: fitted(escaped, 40_000), mrkdwn: false } }
    case 'teams':
      // The same hosts serve custom workflows, which read the fields of the JSON format.
      return { body: { ...message, text: escaped, type: 'message', attachments: [adaptiveCard(fitted(text, 8000))] } }
    case 'discord':
      // Without `wait`, Discord also reports success for a message that it drops.
      return {
        body: { content: fitted(withoutMarkup(text), 2000), allowed_mentions: { parse: [] } },
        query: { wait: 'true' },
      }
    case 'ntfy': {
      const priority = wrong.some(({ severity }) => severity === 'critical') ? 'high' : 'default'
      return { body: fitted(text, 4000), query: { title: `Skein cluster ${cluster}`, priority } }
    }
    case 'telegram':
      return {
        body: {
          ...Object.fromEntries(url.searchParams),
          parse_mode: undefined,
          text: fitted(text.replaceAll('@', '@\u200b'), 4096),
          link_preview_options: { is_disabled: true },
        },
        // Example URLs have these. Telegram refuses a whole message if its text is not valid markup.
        dropped: ['text', 'parse_mode'],
      }
    case 'google-chat':
      return { body: { text: fitted(text.replaceAll('<', '‹').replaceAll('>', '›'), 4000) } }
  }
}

/** A TextRun, unlike a TextBlock, is not parsed as Markdown. */
function adaptiveCard(text: string): object {
  const body = text.split('\n').map((line) => ({ type: 'RichTextBlock', inlines: [{ type: 'TextRun', text: line }] }))
  return {
    contentType: 'application/vnd.microsoft.card.adaptive',
    contentUrl: null,
    content: { type: 'AdaptiveCard', version: '1.2', body },
  }
}

/** Leaves out the lines that do not fit, because a service would refuse an oversized message at every retry. */
function fitted(text: string, maxBytes: number): string {
  if (Buffer.byteLength(text) <= maxBytes) return text
  const lines = text.split('\n')
  // The consequences of one alert must not displace another alert.
  const alerts = lines.filter((line) => !line.startsWith('- '))
  if (alerts.length < lines.length) return fitted(alerts.join('\n'), maxBytes)
  const start = Buffer.from(text)
    .toString('utf8', 0, maxBytes - 50)
    .split('\n')
  const shown = start.length > 2 ? start.slice(0, -1) : start
  return [...shown, `... and ${lines.length - shown.length} more: see skein health`].join('\n')
}
