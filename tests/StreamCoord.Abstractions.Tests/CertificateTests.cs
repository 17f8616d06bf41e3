using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using StreamCoord.Logins;
using StreamCoord.TestSupport.Security;

namespace StreamCoord.Abstractions.Tests;

public sealed class CertificateTests
{
    private static readonly TestChain Root = TestChain.SelfSigned("CN=Root");
    private static readonly TestChain Issuing = Root.Issue("CN=Issuing", isAuthority: true);
    private static readonly TestChain Leaf = Issuing.Issue("CN=app");

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(SslProtocols.Tls12)]
    [InlineData(SslProtocols.Tls13)]
    public async Task AnyTrustedCertificate_EndsAChain_OnEveryConnection(SslProtocols version)
    {
        TestChain alone = TestChain.SelfSigned("CN=alone", isAuthority: false);
        foreach ((TestChain trusted, TestChain shown) in new[] { (Root, Leaf), (Issuing, Leaf), (Leaf, Leaf), (alone, alone) })
        {
            SslStreamCertificateContext own = Read(shown.ChainPem + shown.KeyPem);
            Assert.Null(await ShakeHandsAsync(trusted, own, own, version));
            Assert.Null(await ShakeHandsAsync(trusted, own, own, version));
        }
    }

    [Fact]
    public async Task AnyOtherCertificate_IsRefusedWithTheReason_OnBothSides()
    {
        TestChain forged = TestChain.SelfSigned("CN=Root").Issue("CN=Issuing", isAuthority: true).Issue("CN=app");
        TestChain sibling = Root.Issue("CN=Other", isAuthority: true).Issue("CN=app");
        var forMail = new X509EnhancedKeyUsageExtension([new Oid("1.3.6.1.5.5.7.3.4")], critical: false);
        (TestChain Trusted, string Shown, string Reason)[] cases =
        [
            (Issuing, Whole(sibling), "comes from CN=Root, which is not trusted"),
            (Leaf, Whole(Issuing.Issue("CN=another")), "not trusted"),
            (Root, Leaf.Pem + Leaf.KeyPem, "comes from CN=Issuing, which is not trusted"),
            (Issuing, forged.Pem + forged.KeyPem, "signature"),
            (Issuing, Whole(forged), "CN=app"),
            (Root, Whole(forged), "signature"),
            (Leaf, Whole(forged), "not trusted"),
            (Leaf, Whole(Leaf.Issue("CN=admin")), "CN=admin"),
            (Issuing, Whole(Leaf.Issue("CN=admin")), "CN=admin"),
            (Issuing, Whole(Issuing.Issue("CN=old", hasExpired: true)), "is only valid from"),
            (Issuing, Whole(Issuing.Issue("CN=mail", extensions: forMail)), "key usage"),
        ];
        SslStreamCertificateContext good = Read(Whole(Leaf));

        foreach ((TestChain trusted, string shown, string reason) in cases)
        {
            Assert.Contains(reason, await ShakeHandsAsync(trusted, good, Read(shown)), StringComparison.Ordinal);
            Assert.Contains(reason, await ShakeHandsAsync(trusted, Read(shown), good), StringComparison.Ordinal);
        }
        Assert.Contains("the name 'other'", await ShakeHandsAsync(Issuing, good, good, host: "other"), StringComparison.Ordinal);

        static string Whole(TestChain chain) => chain.ChainPem + chain.KeyPem;
    }

    [Fact]
    public void Files_AreReadAsTheyAreHandedOut()
    {
        using var key = ECDsa.Create();
        key.ImportFromPem(Leaf.KeyPem);
        string locked = key.ExportEncryptedPkcs8PrivateKeyPem("pw", new(PbeEncryptionAlgorithm.Aes256Cbc, HashAlgorithmName.SHA256, 1));
        X509Certificate2Collection store = [Issuing.Certificate, Leaf.Certificate.CopyWithPrivateKey(key)];
        byte[][] files =
        [
            Encoding.UTF8.GetBytes(Root.Pem + Issuing.Pem + Leaf.Pem + Leaf.KeyPem),
            Encoding.UTF8.GetBytes($"\uFEFF{Leaf.Pem.Trim()}\uFEFF{Issuing.Pem.Trim()}{Leaf.KeyPem}"),
            Encoding.Unicode.GetBytes($"\uFEFFBag Attributes\n{Leaf.ChainPem}{Leaf.KeyPem}".ReplaceLineEndings("\r\n")),
            Encoding.UTF8.GetBytes(Leaf.ChainPem + locked),
            store.Export(X509ContentType.Pkcs12, "pw")!,
        ];

        Assert.All(files.Select(file => CertificateFiles.ReadOwn(file, key: null, "pw")), own =>
            Assert.Equal(("CN=app", "CN=Issuing"), (own.TargetCertificate.Subject, own.IntermediateCertificates[0].Subject))
        );
        Assert.Equal("CN=Root", Assert.Single(CertificateFiles.ReadAll(Root.Certificate.RawData)).Subject);
        Assert.Throws<CryptographicException>(() => CertificateFiles.ReadAll([]));
        Assert.Contains(
            "no password",
            Assert.Throws<CryptographicException>(() => Read(Leaf.Pem + locked)).Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void OtherFormats_AreRefusedWithTheCommandThatConvertsThem()
    {
        X509Certificate2Collection chain = [Root.Certificate, Issuing.Certificate];
        (byte[] File, string Command)[] cases =
        [
            (chain.Export(X509ContentType.Pkcs7)!, "openssl pkcs7"),
            (Encoding.UTF8.GetBytes(chain.ExportPkcs7Pem()), "openssl pkcs7"),
            (chain.Export(X509ContentType.Pkcs12, "pw")!, "openssl pkcs12"),
            (Encoding.UTF8.GetBytes(Root.Pem.Replace(" CERT", " TRUSTED CERT", StringComparison.Ordinal)), "openssl x509"),
            ([0xFE, 0xED, 0xFE, 0xED, 0, 0, 0, 2], "keytool"),
        ];

        Assert.All(cases, each =>
            Assert.Contains(
                each.Command,
                Assert.Throws<CryptographicException>(() => CertificateFiles.ReadAll(each.File)).Message,
                StringComparison.Ordinal
            )
        );
    }

    [Fact]
    public void Reimport_KeepsThePrivateKey()
    {
        using X509Certificate2 imported = CertificateFiles.Reimport(X509Certificate2.CreateFromPem(Leaf.Pem, Leaf.KeyPem));

        using ECDsa importedKey = imported.GetECDsaPrivateKey()!,
            key = Leaf.Certificate.GetECDsaPublicKey()!;
        byte[] data = [1, 2, 3];
        Assert.True(key.VerifyData(data, importedKey.SignData(data, HashAlgorithmName.SHA256), HashAlgorithmName.SHA256));
    }

    private static SslStreamCertificateContext Read(string pem) => CertificateFiles.ReadOwn(Encoding.UTF8.GetBytes(pem), key: null);

    // Returns why either side has refused the other, or null.
    private static async Task<string?> ShakeHandsAsync(
        TestChain trusted,
        SslStreamCertificateContext server,
        SslStreamCertificateContext client,
        SslProtocols version = SslProtocols.None,
        string host = "localhost"
    )
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var opened = new TcpClient();
        await opened.ConnectAsync((IPEndPoint)listener.LocalEndpoint, Stop);
        using TcpClient accepted = await listener.AcceptTcpClientAsync(Stop);
        string? refusal = null;
        var trust = new CertificateTrust([trusted.Certificate]);
        var serving = new SslServerAuthenticationOptions { ServerCertificateContext = server, EnabledSslProtocols = version };
        trust.AskClients(serving, isRequired: true, fault => refusal = fault);
        SslClientAuthenticationOptions asking = trust.Apply(new() { TargetHost = host, ClientCertificateContext = client }, (_, fault) =>
            refusal = fault
        );

        Exception? failure = await Record.ExceptionAsync(() =>
            Task.WhenAll(
                TalkAsync(accepted, tls => tls.AuthenticateAsServerAsync(serving, Stop)),
                TalkAsync(opened, tls => tls.AuthenticateAsClientAsync(asking, Stop))
            )
        );

        Assert.True((failure is null) == (refusal is null), $"{refusal} {failure}");
        return refusal;

        static async Task TalkAsync(TcpClient connection, Func<SslStream, Task> authenticate)
        {
            await using var tls = new SslStream(connection.GetStream());
            await authenticate(tls);
            await tls.WriteAsync(new byte[1], Stop);
            await tls.ReadExactlyAsync(new byte[1], Stop);
        }
    }
}
