using StreamCoord.Mirrors;
using StreamCoord.Security;

namespace StreamCoord.Protocol.Kafka.Client;

/// <summary>Logs in with GSSAPI, as a principal of the settings' own keytab. Thread-safe.</summary>
internal sealed class KerberosLogin : ISaslLogin
{
    private const int ServiceLengthMax = 255;

    private readonly string _principal;
    private readonly string _service;
    private readonly IKerberosInitiator _initiator;
    private readonly ClusterRole _role;
    private readonly TimeProvider _time;

    /// <exception cref="FormatException">The settings are invalid.</exception>
    public KerberosLogin(MirrorKerberos settings, KerberosInitiatorFactory initiators, ClusterRole role, TimeProvider time)
    {
        var keytab = Keytab.Parse(settings.Keytab);
        (_principal, _service, _role, _time) = (keytab.Choose(settings.Principal), settings.Service ?? "kafka", role, time);
        if (_service.Length is 0 or > ServiceLengthMax || _service.Any(each => each is '/' or '@' || char.IsControl(each)))
        {
            throw new FormatException("The Kerberos service name is invalid. Give only the part before the host, such as kafka.");
        }
        _initiator = initiators(keytab, _principal);
    }

    public SaslMechanism Mechanism => SaslMechanism.Gssapi;

    public async Task RunAsync(string host, SaslStep step, CancellationToken stop)
    {
        try
        {
            (byte[] token, IKerberosKey key) = await BeginAsync(host, stop);
            using (key)
            {
                if (await step(token) is { } offer && await step(GssapiClient.Choose(key, offer)) is not null)
                {
                    return;
                }
            }
            // The broker's key may have changed since the ticket was granted.
            _initiator.Forget();
            throw new SaslException($"The {_role} refused the ticket, and its log says why. Check its keytab, name rules and clock.");
        }
        catch (SaslException failure)
        {
            throw SaslLogins.Failed($"The Kerberos login of {_principal} at {_service}/{host} failed. {failure.Message}");
        }
    }

    public void Release() => _initiator.Forget();

    private async Task<(byte[] Token, IKerberosKey Key)> BeginAsync(string host, CancellationToken stop)
    {
        using var timeout = new CancellationTokenSource(SaslLogins.CredentialTimeout, _time);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(stop, timeout.Token);
        try
        {
            return await _initiator.BeginAsync(_service, host, limit.Token);
        }
        catch (OperationCanceledException) when (timeout.IsCancellationRequested)
        {
            throw new SaslException("The KDC did not respond in time. Every silo must reach the KDC that its krb5.conf names.");
        }
    }
}
