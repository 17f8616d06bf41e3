using System.Security.Cryptography;
using System.Text;
using StreamCoord.Security;

namespace StreamCoord.Protocol.Kafka.Client;

/// <summary>Logs in with PLAIN or SCRAM. Immutable.</summary>
internal sealed class PasswordLogin(SaslMechanism mechanism, string user, string password, ClusterRole role) : ISaslLogin
{
    public SaslMechanism Mechanism => mechanism;

    public async Task RunAsync(string host, SaslStep step, CancellationToken stop)
    {
        if (mechanism == SaslMechanism.Plain)
        {
            await SendAsync(Encoding.UTF8.GetBytes($"\0{user}\0{password}"));
            return;
        }
        var scram = new ScramClient(mechanism, user, password, RandomNumberGenerator.GetHexString(32));
        byte[] challenge = await SendAsync(scram.First());
        if (!scram.Verify(await SendAsync(scram.Final(challenge))))
        {
            throw SaslLogins.Failed($"The {role} did not prove that it knows the password. Check its address.");
        }

        async Task<byte[]> SendAsync(byte[] token) =>
            await step(token) ?? throw SaslLogins.Failed($"The {role} refused the login. Check the user, the password and the mechanism.");
    }
}
