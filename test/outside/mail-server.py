"""aiosmtpd as a provider's server, STARTTLS on 587 and TLS on 465 with a login, and as an open relay on 25; a webhook on 8080.

Usage: mail-server.py ADDRESS FOLDER. FOLDER has tls.crt and tls.key; what arrives is added to its file `arrived`, as lines of JSON.
"""
import email
import email.policy
import json
import ssl
import sys
from http.server import BaseHTTPRequestHandler, HTTPServer

from aiosmtpd.controller import Controller
from aiosmtpd.smtp import AuthResult

address, folder = sys.argv[1:]


def note(to, peer, text):
    with open(f'{folder}/arrived', 'a') as file:
        print(json.dumps({'to': to, 'peer': peer[0], 'text': text}), file=file)


class Mailbox:
    async def handle_DATA(self, server, session, envelope):
        message = email.message_from_bytes(envelope.content, policy=email.policy.default)
        note(envelope.rcpt_tos[0], session.peer, message.get_content())
        return '250 OK'


class Webhook(BaseHTTPRequestHandler):
    def do_POST(self):
        message = json.loads(self.rfile.read(int(self.headers['content-length'])))
        note('webhook', self.client_address, message['text'])
        self.send_response(204)
        self.end_headers()


def log_in(server, session, envelope, mechanism, given):
    return AuthResult(success=(given.login, given.password) == (b'skein', b'hush'), handled=False)


tls = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH)
tls.load_cert_chain(f'{folder}/tls.crt', f'{folder}/tls.key')
login = {'authenticator': log_in, 'auth_required': True}
for port, settings in {
    25: {},
    465: {**login, 'ssl_context': tls, 'auth_require_tls': False},
    587: {**login, 'tls_context': tls, 'require_starttls': True},
}.items():
    Controller(Mailbox(), hostname=address, port=port, server_hostname='mail.test', ready_timeout=60, **settings).start()
HTTPServer((address, 8080), Webhook).serve_forever()
