import type { Service } from '../../../../../api/schema/generated/types/core-v1.ts'
import { AnnotationReader, count, flag, oneOf, sameSite, traefik } from './annotation-reader.ts'
import { checkedHost, checkedName, checkedPath, ValidationError } from './checks.ts'
import { digestOf, type StickyCookie } from './model.ts'

export const cookieDomain = (text: string): string => checkedHost(text.toLowerCase().replace(/^\./, ''))

/** Traefik's annotations that are set on the Service rather than on the Ingress. */
export function serviceOptions(service: Service): {
  scheme?: string
  hidesHost: boolean
  sticky?: StickyCookie
  remarks: ValidationError[]
} {
  const reader = new AnnotationReader(service)
  const name = service.metadata!.name!
  const cookie = `${traefik}service.sticky.cookie`
  const scheme = reader.read(`${traefik}service.serversscheme`, oneOf('http', 'https', 'h2c'))
  let sticky: StickyCookie | undefined
  if (reader.read(cookie, flag)) {
    sticky = {
      name: reader.read(`${cookie}.name`, checkedName) ?? `_${digestOf(name).slice(0, 5)}`,
      maxAgeSeconds: reader.read(`${cookie}.maxage`, count),
      path: reader.read(`${cookie}.path`, checkedPath),
      domain: reader.read(`${cookie}.domain`, cookieDomain),
      allowsScripts: reader.read(`${cookie}.httponly`, flag) === false,
      isSecure: reader.read(`${cookie}.secure`, flag) ?? false,
      sameSite: reader.read(`${cookie}.samesite`, sameSite),
    }
  }
  const hidesHost = reader.read(`${traefik}service.passhostheader`, flag) === false
  const remarks = reader.remarks.map(
    ({ message, reason }) => new ValidationError(`on the Service ${name} ${message}`, reason),
  )
  return { scheme, hidesHost, sticky, remarks }
}
