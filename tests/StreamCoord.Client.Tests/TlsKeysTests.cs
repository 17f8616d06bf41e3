using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using StreamCoord.Client.Security;

namespace StreamCoord.Client.Tests;

public sealed class TlsKeysTests
{
    [Fact]
    public void Reimport_KeepsThePrivateKey()
    {
        using var key = ECDsa.Create();
        var request = new CertificateRequest("CN=silo", key, HashAlgorithmName.SHA256);

        using X509Certificate2 imported = TlsKeys.Reimport(
            request.CreateSelfSigned(DateTimeOffset.UnixEpoch, DateTimeOffset.UnixEpoch.AddDays(1))
        );

        using ECDsa importedKey = imported.GetECDsaPrivateKey()!;
        byte[] data = [1, 2, 3];
        Assert.True(key.VerifyData(data, importedKey.SignData(data, HashAlgorithmName.SHA256), HashAlgorithmName.SHA256));
    }
}
