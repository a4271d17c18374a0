import type { Ingress } from '../../../../../api/schema/generated/types/networking-v1.ts'
import { type AnnotationReader, nginx } from '../model/annotation-reader.ts'
import { checkedText, ValidationError } from '../model/checks.ts'
import type { Sources } from '../model/sources.ts'
import type { Template } from '../model/template.ts'
import { template } from './values.ts'

/** Reads the ingress-nginx annotations of one Ingress, by their names without the prefix. */
export class Reading {
  constructor(
    readonly reader: AnnotationReader,
    readonly ingress: Ingress,
    readonly sources: Sources,
  ) {}

  read<T>(name: string, parse: (text: string) => T): T | undefined {
    return this.reader.read(nginx + name, parse)
  }

  has(name: string): boolean {
    return this.reader.peek(nginx + name) !== undefined
  }

  /** Takes an annotation as read if it asks for what the proxy does anyway. Other values are reported as ignored. */
  accept(name: string, ...values: string[]): void {
    const text = this.reader.peek(nginx + name)?.toLowerCase()
    if (text === undefined || values.includes(text)) this.read(name, String)
  }

  /** The key of an object that is named with or without its namespace. */
  ownKey(name: string): string {
    const own = `${this.ingress.metadata!.namespace}/`
    const key = checkedText(name, 320).includes('/') ? name : own + name
    if (!key.startsWith(own)) throw new ValidationError("the object has to be in the Ingress's own namespace")
    return key
  }

  readonly template = (text: string): Template => {
    const { namespace = '', name = '' } = this.ingress.metadata!
    const paths = this.ingress.spec?.rules?.flatMap(({ http }) => http?.paths ?? []) ?? []
    const services = text.includes('service_') ? paths.map(({ backend }) => backend.service) : []
    const only = services.every((one) => Bun.deepEquals(one, services[0])) && services[0]
    const ofService = only && { service_name: only.name, service_port: `${only.port?.name || only.port?.number}` }
    return template(text, { namespace, ingress_name: name, ...ofService })
  }
}
