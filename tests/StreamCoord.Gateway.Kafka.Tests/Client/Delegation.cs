using StreamCoord.Protocol.Kafka.Messages;

namespace StreamCoord.Gateway.Kafka.Tests.Client;

/// <summary>The requests about delegation tokens.</summary>
internal static class Delegation
{
    public static Task<CreateDelegationTokenResponse> CreateTokenAsync(
        this KafkaClient client,
        string? owner = null,
        string? renewer = null
    ) =>
        client.AskAsync<CreateDelegationTokenRequest, CreateDelegationTokenResponse>(
            new()
            {
                OwnerPrincipalType = "User",
                OwnerPrincipalName = owner,
                Renewers = renewer is null ? [] : [new() { PrincipalType = "User", PrincipalName = renewer }],
                MaxLifetimeMs = -1,
            },
            3
        );

    public static Task<RenewDelegationTokenResponse> RenewAsync(this KafkaClient client, CreateDelegationTokenResponse token, long ms) =>
        client.AskAsync<RenewDelegationTokenRequest, RenewDelegationTokenResponse>(new() { Hmac = token.Hmac, RenewPeriodMs = ms }, 2);

    public static async Task<ErrorCode> ExpireAsync(this KafkaClient client, CreateDelegationTokenResponse token, long ms)
    {
        var request = new ExpireDelegationTokenRequest { Hmac = token.Hmac, ExpiryTimePeriodMs = ms };
        return (ErrorCode)(await client.AskAsync<ExpireDelegationTokenRequest, ExpireDelegationTokenResponse>(request, 2)).ErrorCode;
    }

    /// <summary>Returns the ids of the tokens that the client may see, of all owners for null.</summary>
    public static async Task<string[]> ListTokensAsync(this KafkaClient client, params string[]? owners)
    {
        var request = new DescribeDelegationTokenRequest
        {
            Owners = owners is null
                ? null
                :
                [
                    .. owners.Select(owner => new DescribeDelegationTokenRequest.DescribeDelegationTokenOwner
                    {
                        PrincipalType = "User",
                        PrincipalName = owner,
                    }),
                ],
        };
        var response = await client.AskAsync<DescribeDelegationTokenRequest, DescribeDelegationTokenResponse>(request, 3);
        Assert.Equal(0, response.ErrorCode);
        return [.. response.Tokens.Select(token => token.TokenId)];
    }

    public static async Task<ErrorCode> TryLogInAsync(
        this KafkaClient client,
        CreateDelegationTokenResponse token,
        string mechanism = "SCRAM-SHA-512"
    ) =>
        (ErrorCode)
            await client.TryScramAsync(mechanism, token.TokenId, Convert.ToBase64String(token.Hmac.Span), extensions: ",tokenauth=true");
}
