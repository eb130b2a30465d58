"""quorumd and Debian's etcd judge the same unusual certificates, as servers and with their command lines."""

import datetime
import ipaddress
import os
import pathlib
import signal
import socket
import ssl
import subprocess
import tempfile
import unittest

from cluster import PATIENCE, QUORUMD, eventually, need
from etcd_like import AS_ETCD, ETCD, EtcdLikeTest, quorumd

need("/usr/lib/python3/dist-packages/cryptography")

# pylint: disable=wrong-import-position
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.x509.oid import ExtendedKeyUsageOID as Usage

FOLDER = tempfile.TemporaryDirectory(prefix="quorumd-certificates-")  # pylint: disable=consider-using-with
PEM = serialization.Encoding.PEM
CA = x509.BasicConstraints(True, None)
NOW = datetime.datetime.now(datetime.timezone.utc)
DAY = datetime.timedelta(days=1)


def write(content):
    handle, path = tempfile.mkstemp(dir=FOLDER.name)
    with os.fdopen(handle, "wb") as out:
        out.write(content)
    return path


class Certificate:
    """`file` has the certificate, its issuers below the root, and its key."""

    def __init__(self, names, issuer, *extensions, digest=hashes.SHA256(), shows_issuers=True, key=None, ends=NOW + DAY):
        self.key = key or ec.generate_private_key(ec.SECP256R1())
        self.name = x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, n) for n in names.split("/")])
        signer = issuer or self
        self.serial = x509.random_serial_number()
        made = x509.CertificateBuilder(signer.name, self.name, self.key.public_key(), self.serial)
        for extension in extensions:
            made = made.add_extension(extension, critical=False)
        self.pem = made.not_valid_before(NOW - DAY).not_valid_after(ends).sign(signer.key, digest).public_bytes(PEM)
        self.chain = self.pem + (issuer.chain if shows_issuers else b"") if issuer else b""
        key = self.key.private_bytes(PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption())
        self.file = write((self.chain or self.pem) + key)

    def revoke(self, other):
        entry = x509.RevokedCertificateBuilder().serial_number(other.serial).revocation_date(NOW).build()
        made = x509.CertificateRevocationListBuilder().issuer_name(self.name).last_update(NOW).next_update(NOW + DAY)
        return write(made.add_revoked_certificate(entry).sign(self.key, hashes.SHA256()).public_bytes(PEM))


def dns(*names):
    return x509.SubjectAlternativeName([x509.DNSName(n) for n in names])


def address(text):
    return x509.SubjectAlternativeName([x509.IPAddress(ipaddress.ip_address(text))])


def usages(*all_of_them):
    return x509.ExtendedKeyUsage(all_of_them)


def key_usage(bit):
    return x509.KeyUsage(*(n == bit for n in range(9)))


ROOT = Certificate("root", None, CA)
HIDDEN_ROOT = Certificate("hidden root", None, CA)
INTERMEDIATE = Certificate("intermediate", HIDDEN_ROOT, CA)
NO_CA = Certificate("no CA", None, key_usage(5))
CONSTRAINED = Certificate("constrained", ROOT, CA, x509.NameConstraints([x509.DNSName("good.example")], None))
TWINS = [Certificate("twin", None, CA) for _ in range(2)]
NARROW = Certificate("widened", None, CA, usages(Usage.CODE_SIGNING), x509.SubjectKeyIdentifier(b"1"))
WIDENED = Certificate("widened", None, CA, x509.SubjectKeyIdentifier(b"2"), key=NARROW.key)
EXPIRED = Certificate("renewed", ROOT, CA, ends=NOW - DAY / 2)
NAMESAKE = Certificate("namesake", None, CA)
TRUSTED = write(b"".join(c.pem for c in (ROOT, INTERMEDIATE, NO_CA, *TWINS, NARROW, WIDENED, EXPIRED, NAMESAKE)))


def chains(name):
    """The cases of both ends: whether a certificate with this alternative name is accepted, and the certificate."""
    return {
        "the usual one": (True, Certificate("a", ROOT, name)),
        "a trusted intermediate": (True, Certificate("a", INTERMEDIATE, name, shows_issuers=False)),
        "the root above it": (False, Certificate("a", HIDDEN_ROOT, name)),
        "the first of two CAs with one name": (True, Certificate("a", TWINS[0], name)),
        "the second of them": (True, Certificate("a", TWINS[1], name)),
        "a stranger with their name": (False, Certificate("a", Certificate("twin", None, CA), name)),
        "an identifier of an earlier CA": (True, Certificate("a", ROOT, name, x509.AuthorityKeyIdentifier(
            None, [x509.DirectoryName(ROOT.name)], 7))),
        "a CA that was issued again with more usages": (True, Certificate(
            "a", WIDENED, name, x509.AuthorityKeyIdentifier(b"2", None, None))),
        "an expired intermediate": (False, Certificate("a", EXPIRED, name)),
        "its renewal, which is sent": (True, Certificate("a", Certificate("renewed", ROOT, CA, key=EXPIRED.key), name)),
        "an intermediate with a trusted CA's name": (True, Certificate("a", Certificate("namesake", ROOT, CA), name)),
        "a stranger's intermediate with that name": (False, Certificate("a", Certificate("namesake", HIDDEN_ROOT, CA), name)),
        "any usage": (True, Certificate("a", ROOT, name, usages(Usage.ANY_EXTENDED_KEY_USAGE))),
        "another usage": (False, Certificate("a", ROOT, name, usages(Usage.CODE_SIGNING))),
        "a CA for another usage": (False, Certificate("a", Certificate("b", ROOT, CA, usages(Usage.CODE_SIGNING)), name)),
        "a key for encryption": (True, Certificate("a", ROOT, name, key_usage(2))),
        "SHA-1": (False, Certificate("a", ROOT, name, digest=hashes.SHA1())),
        "a root that is no CA": (False, Certificate("a", NO_CA, name)),
        "an issuer that is no CA": (False, Certificate("a", Certificate("b", ROOT), name)),
        "a name beyond the constraints": (False, Certificate("a", CONSTRAINED, name)),
    }


def lenient(protocol, certificate):
    context = ssl.SSLContext(protocol)
    context.check_hostname = False
    context.verify_mode = ssl.CERT_NONE
    context.set_ciphers("DEFAULT:@SECLEVEL=0")
    context.load_cert_chain(certificate.file)
    return context


def serves(c, certificate):
    try:
        with lenient(ssl.PROTOCOL_TLS_CLIENT, certificate).wrap_socket(socket.create_connection((c.ip, c.port), PATIENCE)) as s:
            s.sendall(b"GET /version HTTP/1.0\r\n\r\n")
            return s.recv(100).startswith(b"HTTP")
    except (ssl.SSLError, ConnectionError):
        return False


def trusts(program, host, certificate, trust=(f"--cacert={TRUSTED}",), env=None):
    """Whether the command line finishes a handshake with this server."""
    with socket.create_server(("127.0.0.1", 0)) as listener:
        listener.settimeout(PATIENCE)
        words = [program, f"--endpoints=https://{host}:{listener.getsockname()[1]}", *trust, "get", "a"]
        with subprocess.Popen(words, stderr=subprocess.DEVNULL, env={**os.environ, "ETCDCTL_API": "3", **(env or {})}) as client:
            try:
                lenient(ssl.PROTOCOL_TLS_SERVER, certificate).wrap_socket(listener.accept()[0], server_side=True).close()
                return True
            except (ssl.SSLError, ConnectionError):
                return False
            finally:
                client.kill()


class CommandLines(unittest.TestCase):
    def test_servers(self):
        cases = {what: ("localhost", *case) for what, case in chains(dns("localhost")).items()}
        cases.update({
            "capitals": ("LocalHost", True, Certificate("a", ROOT, dns("LOCALHOST"))),
            "only a common name": ("localhost", False, Certificate("localhost", ROOT)),
            "two common names": ("localhost", True, Certificate("a/b", ROOT, dns("localhost"))),
            "a zero byte": ("localhost", False, Certificate("a", ROOT, dns("localhost\0.example"))),
            "an address": ("127.0.0.1", True, Certificate("a", ROOT, address("127.0.0.1"))),
            "an address as a DNS name": ("127.0.0.1", False, Certificate("a", ROOT, dns("127.0.0.1"))),
        })
        for program in ("etcdctl", QUORUMD):
            for what, (host, accepted, certificate) in cases.items():
                with self.subTest(what, program=program):
                    self.assertEqual(trusts(program, host, certificate), accepted)

    def test_a_folder_of_the_system_needs_no_hashes(self):
        with tempfile.TemporaryDirectory() as folder:
            pathlib.Path(folder, "company.pem").write_bytes(ROOT.pem)
            server = Certificate("a", ROOT, dns("localhost"))
            for program in ("etcdctl", QUORUMD):
                self.assertTrue(trusts(program, "localhost", server, (), {"SSL_CERT_DIR": f"/nowhere:{folder}"}), program)


class Servers(EtcdLikeTest):
    def server(self, program, *flags, trusted=TRUSTED):
        own = Certificate("server", ROOT, address("127.0.0.1")).file
        c = self.cluster(program, flags=(f"--cert-file={own}", f"--key-file={own}", f"--trusted-ca-file={trusted}",
                                         "--client-cert-auth", "--election-timeout=50", "--heartbeat-interval=10", *flags))
        c.launch(0, f"--listen-client-urls=https://{c.address()}", f"--advertise-client-urls=https://{c.address()}")
        c.wait_ready(0)
        return c

    def judge(self, cases, *flags):
        for program in (ETCD, AS_ETCD):
            c = self.server(program, *flags)
            for what, (accepted, certificate) in cases.items():
                with self.subTest(what, program=program):
                    self.assertEqual(serves(c, certificate), accepted)

    def test_clients(self):
        self.judge({**chains(dns("a.example")), "a dot in the user's name": (True, Certificate("ann.lee", CONSTRAINED))})

    def test_an_allowed_host(self):
        self.judge({"capitals": (True, Certificate("a", ROOT, dns("WEB.example"))),
                    "a wildcard": (True, Certificate("a", ROOT, dns("*.example"))),
                    "only a common name": (False, Certificate("web.example", ROOT))},
                   "--client-cert-allowed-hostname=web.example")

    def test_both_ends_name_an_expired_ca(self):
        c = self.server(AS_ETCD)
        own = Certificate("ann", Certificate("issuing", ROOT, CA, ends=NOW - DAY / 2)).file
        said = quorumd(f"--endpoint=https://{c.address()}", "--insecure-skip-verify", "--cert", own, "--key", own,
                       "get", "a", check=False).stderr
        self.assertIn(f"the CA CN=issuing in {own} has expired", said)
        eventually(lambda: "depends on the CA CN=issuing, which has expired" in c.log())

    def test_the_log_names_the_ca_at_fault(self):
        revoked = Certificate("b", ROOT, CA)
        for words, ca in ((f"CN=renewed in {TRUSTED}, which has expired", EXPIRED), ("CN=b, which was revoked", revoked),
                          ("CN=b, which lacks the extended", Certificate("b", ROOT, CA, usages(Usage.CODE_SIGNING))),
                          ("not trusted here (CN=hidden root)", HIDDEN_ROOT)):
            c = self.server(AS_ETCD, f"--client-crl-file={ROOT.revoke(revoked)}")
            self.assertFalse(serves(c, Certificate("a", ca)))
            eventually(lambda: words in c.log())  # pylint: disable=cell-var-from-loop

    def test_a_member_warns_before_its_ca_expires(self):
        own = Certificate("server", Certificate("issuing", ROOT, CA, ends=NOW + DAY / 2), ends=NOW + 90 * DAY).file
        c = self.server(AS_ETCD, f"--cert-file={own}", f"--key-file={own}")
        self.assertIn(f"the CA CN=issuing in {own} expires in 0 days", c.log())

    def test_two_common_names_are_no_user(self):
        c = self.server(AS_ETCD)
        self.assertFalse(serves(c, Certificate("root/other", ROOT)))
        eventually(lambda: "several common names" in c.log(), patience=5)

    def test_a_revoked_ca_above_a_trusted_one(self):
        upper = Certificate("upper", ROOT, CA)
        lower = Certificate("lower", upper, CA)
        c = self.server(AS_ETCD, f"--client-crl-file={ROOT.revoke(upper)}", trusted=write(ROOT.pem + upper.pem + lower.pem))
        self.assertFalse(serves(c, Certificate("a", lower)))
        self.assertTrue(serves(c, Certificate("a", ROOT)))

    def test_a_revoked_ca_that_was_issued_again_counts_in_any_order(self):
        revoked = Certificate("again", ROOT, CA)
        again = Certificate("again", ROOT, CA, key=revoked.key)
        for cas, accepted in (((revoked, again), True), ((again, revoked), True), ((revoked,), False)):
            c = self.server(AS_ETCD, f"--client-crl-file={ROOT.revoke(revoked)}",
                            trusted=write(b"".join(ca.pem for ca in (ROOT, *cas))))
            self.assertEqual(serves(c, Certificate("a", again, shows_issuers=False)), accepted)

    def test_a_revoked_ca_ends_open_connections(self):
        upper = Certificate("upper", ROOT, CA)
        lower = Certificate("lower", upper, CA)
        shown = Certificate("shown", ROOT, CA)
        lists = pathlib.Path(ROOT.revoke(INTERMEDIATE))
        c = self.server(AS_ETCD, f"--client-crl-file={lists}", trusted=write(ROOT.pem + upper.pem + lower.pem))

        def answers(line):
            try:
                line.sendall(b"GET /version HTTP/1.1\r\nHost: a\r\n\r\n")
                return line.recv(9999).startswith(b"HTTP")
            except (ssl.SSLError, ConnectionError):
                return False

        def resumed(certificate):
            context, line = lenient(ssl.PROTOCOL_TLS_CLIENT, certificate), None
            for _ in range(2):
                line = context.wrap_socket(socket.create_connection((c.ip, c.port), PATIENCE), session=line and line.session)
                self.addCleanup(line.close)
                self.assertTrue(answers(line))
            self.assertTrue(line.session_reused)
            return line

        lines = [resumed(Certificate("a", issuer)) for issuer in (lower, shown, ROOT)]
        lists.write_bytes(b"".join(pathlib.Path(ROOT.revoke(ca)).read_bytes() for ca in (upper, shown)))
        c.processes[0].send_signal(signal.SIGHUP)
        eventually(lambda: [answers(line) for line in lines] == [False, False, True], patience=10)

    def test_a_retired_ca_ends_although_its_list_stays(self):
        trusted = pathlib.Path(write(ROOT.pem + HIDDEN_ROOT.pem))
        ann = Certificate("ann", HIDDEN_ROOT)
        c = self.server(AS_ETCD, f"--client-crl-file={HIDDEN_ROOT.revoke(INTERMEDIATE)}", trusted=trusted)
        self.assertTrue(serves(c, ann))
        trusted.write_bytes(ROOT.pem)
        c.processes[0].send_signal(signal.SIGHUP)
        eventually(lambda: not serves(c, ann), patience=10)


class Members(EtcdLikeTest):
    def test_new_certificates_are_read_before_there_is_a_leader(self):
        c = self.cluster(AS_ETCD, 2).secure()
        at = c.folder / "peer-tls"
        quorumd("cert", "issue", "root", "--host", "elsewhere", "--dir", at, "--force")
        for i in range(2):
            c.launch(i)
        eventually(lambda: all("its certificate is for root, elsewhere" in c.log(i) for i in range(2)))
        c.processes[0].send_signal(signal.SIGHUP)
        eventually(lambda: "the configuration has not changed" in c.log(0), patience=10)
        quorumd("cert", "issue", "root", "--host", c.ip, "--dir", at, "--force")
        for i in range(2):
            c.wait_ready(i)

    def test_a_new_member_asks_only_a_host_that_the_certificate_names(self):
        c = self.cluster(AS_ETCD).secure()
        at = c.folder / "peer-tls"
        quorumd("cert", "issue", "far", "--host", "elsewhere", "--dir", at)
        c.launch(0, f"--peer-cert-file={at}/far.crt", f"--peer-key-file={at}/far.key")
        c.wait_ready(0)
        c.nodes += 1
        c.launch(1, "--initial-cluster-state=existing")
        eventually(lambda: f"its certificate is not for {c.ip}" in c.log(1), patience=10)
        c.processes[1].send_signal(signal.SIGHUP)  # it reads its files again while it waits
        eventually(lambda: "were read again" in c.log(1), patience=10)


if __name__ == "__main__":
    unittest.main(warnings="ignore")
