import type { PodSpec, ServiceSpec } from '../../api/schema/generated/types/core-v1.ts'

const script = `mkdir -p /www/cgi-bin; cd /www; head -c 20000000 /dev/zero > large
printf '#!/bin/sh\\necho; echo "$NODE $REMOTE_ADDR $HTTP_X_FORWARDED_FOR"' > cgi-bin/index.cgi; chmod +x cgi-bin/index.cgi
exec busybox httpd -f -p`

/** A web server on each node, or on those chosen, that answers with its node's name and its client's address; 20 MB at /large. */
export function tellingPods(app: string, more: Partial<PodSpec> = {}, listen = '0.0.0.0'): object {
  const container = {
    name: 'main',
    image: 'skein.local/busybox:1',
    command: ['sh', '-c', `${script} '${listen}:8080'`],
    env: [{ name: 'NODE', valueFrom: { fieldRef: { fieldPath: 'spec.nodeName' } } }],
    startupProbe: { tcpSocket: { port: 8080 }, failureThreshold: 30 },
  }
  const template = {
    metadata: { labels: { app } },
    spec: { terminationGracePeriodSeconds: 1, containers: [container], ...more },
  }
  return {
    apiVersion: 'apps/v1',
    kind: 'DaemonSet',
    metadata: { name: app },
    spec: { selector: { matchLabels: { app } }, template },
  }
}

/** Port 80 of such pods. */
export function tellingService(name: string, app: string, more: ServiceSpec = {}, annotations = {}): object {
  const spec = { selector: { app }, ports: [{ port: 80, targetPort: 8080 }], ...more }
  return { apiVersion: 'v1', kind: 'Service', metadata: { name, annotations }, spec }
}
