using StreamCoord.Mirrors;
using StreamCoord.Security;

namespace StreamCoord.Protocol.Kafka.Client;

/// <summary>Logs in with OAUTHBEARER. All connections share a token, until it is refreshed. Thread-safe.</summary>
internal sealed class BearerLogin : ISaslLogin
{
    private readonly BearerClient _client;
    private readonly AccessTokenCache _tokens;
    private readonly string _provider;
    private readonly ClusterRole _role;

    /// <exception cref="FormatException">The settings are invalid.</exception>
    public BearerLogin(MirrorOAuth settings, ClusterRole role, TimeProvider time)
    {
        var endpoint = new TokenEndpoint(settings);
        (_client, _tokens, _provider, _role) = (new(settings.Extensions), new(endpoint.RequestAsync, time), endpoint.Host, role);
    }

    public SaslMechanism Mechanism => SaslMechanism.OAuthBearer;

    public async Task RunAsync(string host, SaslStep step, CancellationToken stop)
    {
        string token = await GetTokenAsync(stop);
        byte[]? response = await step(_client.First(token));
        if (response is [])
        {
            return;
        }
        _tokens.NoteRefusal(token);
        if (response is not null)
        {
            // The broker logs its reason only after this.
            await step(BearerClient.Acknowledge());
        }
        throw SaslLogins.Failed(
            $"The {_role} refused the token from {_provider}, and its log says why. "
                + "Check the scope and the extensions, and the issuer and audience that it expects."
        );
    }

    private async Task<string> GetTokenAsync(CancellationToken stop)
    {
        try
        {
            return await _tokens.GetAsync(stop);
        }
        catch (SaslException failure)
        {
            throw SaslLogins.Failed($"The token endpoint at {_provider} granted no token for the {_role}. {failure.Message}");
        }
    }
}
