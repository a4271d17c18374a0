/** Debian's nginx with the defaults of ingress-nginx that matter to the scenes. */
import { join } from 'node:path'

export interface NginxRoute {
  host: string
  endpoints: string[]
  isGrpc: boolean
  directives: string
}

const headers = Object.entries({
  Host: '$http_host',
  'X-Real-IP': '$remote_addr',
  'X-Forwarded-For': '$remote_addr',
  'X-Forwarded-Host': '$http_host',
  'X-Forwarded-Port': '$server_port',
  'X-Forwarded-Proto': '$scheme',
  'X-Forwarded-Scheme': '$scheme',
  'X-Scheme': '$scheme',
  'X-Original-Forwarded-For': '$http_x_forwarded_for',
  Proxy: '""',
  Upgrade: '$http_upgrade',
  Connection: '$connection_upgrade',
}).map(([name, value]) => `proxy_set_header ${name} ${value};`)

function server({ host, endpoints, isGrpc, directives }: NginxRoute): string {
  // ingress-nginx's balancer may choose the same pod for all three attempts.
  const servers = [...endpoints, ...endpoints, ...endpoints].map((endpoint) => `server ${endpoint} max_fails=0;`)
  const pass = isGrpc ? `grpc_pass ${host};` : `proxy_pass http://${host};`
  return `upstream ${host} { ${servers.join(' ')} keepalive 8; }
    server { listen 80; listen 443; server_name ${host}; location / { ${headers.join(' ')} ${directives} ${pass} } }`
}

/** @param directory has the certificate `site.crt` with `site.key` */
export const nginxConfiguration = (routes: readonly NginxRoute[], directory: string): string => `
  daemon off; master_process off; user root; pid ${join(directory, 'nginx.pid')};
  events { worker_connections 2048; }
  http {
    access_log off;
    ${['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map((name) => `${name}_temp_path ${join(directory, name)};`).join(' ')}
    ssl_certificate ${join(directory, 'site.crt')}; ssl_certificate_key ${join(directory, 'site.key')};
    map $http_upgrade $connection_upgrade { default Upgrade; "" ""; }
    limit_conn_zone $binary_remote_addr zone=clients:1m;
    proxy_http_version 1.1; proxy_buffering off; proxy_connect_timeout 1s; proxy_read_timeout 1h; grpc_read_timeout 1h;
    proxy_next_upstream error timeout; proxy_next_upstream_tries 3;
    server { listen 80 default_server; listen 443 default_server ssl http2; return 404; }
    ${routes.map(server).join('\n')}
  }`
