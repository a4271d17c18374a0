import { texts } from './texts.ts'

const numbers = new Intl.NumberFormat(texts.language, { maximumFractionDigits: 1 })

export const numberText = (value: number): string => numbers.format(value)

/** The formatter is created on first use, because that is slow and the first view needs none. */
function timeText(options: Intl.DateTimeFormatOptions, language?: string): (time: string) => string {
  let form: Intl.DateTimeFormat | undefined
  return (time) => {
    form ??= new Intl.DateTimeFormat(language, options)
    return Number.isNaN(Date.parse(time)) ? time : form.format(new Date(time))
  }
}

export const momentText = timeText({ dateStyle: 'medium', timeStyle: 'medium' })
export const dayText = timeText({ dateStyle: 'full' }, texts.language)
export const clockText = timeText({ timeStyle: 'medium', hourCycle: 'h23' })

export function ageText(ms: number): string {
  const seconds = Math.max(0, Math.floor(ms / 1000))
  if (seconds < 120) return texts.units.seconds(seconds)
  if (seconds < 7200) return texts.units.minutes(Math.floor(seconds / 60))
  const hours = Math.floor(seconds / 3600)
  return hours < 48 ? texts.units.hours(hours) : texts.units.days(Math.floor(hours / 24))
}

/** In the units that people write in manifests. */
export const amountText = {
  cpu: (cores: number) => (cores < 1 ? `${Math.round(cores * 1000)}m` : numberText(cores)),
  memory(bytes: number) {
    const mebibytes = bytes / 2 ** 20
    if (mebibytes >= 1024) return `${numberText(mebibytes / 1024)}Gi`
    return `${numberText(mebibytes < 10 ? mebibytes : Math.round(mebibytes))}Mi`
  },
}

/** Whether the text has every word that was typed. */
export function matcher(typed: string): (text: string) => boolean {
  const words = typed.toLowerCase().split(' ').filter(Boolean)
  return (text) => words.every((word) => text.toLowerCase().includes(word))
}

/** The items of a typed list. */
export const commaList = (typed: string): string[] =>
  typed
    .split(',')
    .map((item) => item.trim())
    .filter(Boolean)
