using StreamCoord.Gateway.Kafka.Dispatch;
using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.Security;

namespace StreamCoord.Gateway.Kafka.Handlers;

/// <summary>Lists delegation tokens with their secrets. As in Kafka, a requested owner also matches requesters and renewers.</summary>
internal sealed class DescribeDelegationTokenHandler(IDelegationTokens tokens)
    : ApiHandler<DescribeDelegationTokenRequest, DescribeDelegationTokenResponse>
{
    /// <inheritdoc/>
    protected override async Task<DescribeDelegationTokenResponse> HandleAsync(
        DescribeDelegationTokenRequest request,
        KafkaRequestContext context
    )
    {
        (StoreOutcome outcome, IReadOnlyList<DelegationToken> visible) = await tokens.ListAsync(
            context.Client.AsDelegationCaller(context.Access.Quiet)
        );
        HashSet<string>? users = request
            .Owners?.Where(owner => owner.PrincipalType == Principal.UserType)
            .Select(owner => owner.PrincipalName)
            .ToHashSet();
        return new DescribeDelegationTokenResponse
        {
            ErrorCode = (short)outcome.Error,
            Tokens =
            [
                .. visible.Where(token => users?.Overlaps([token.Owner, token.Requester, .. token.Renewers]) != false).Select(Describe),
            ],
        };
    }

    private static DescribeDelegationTokenResponse.DescribedDelegationToken Describe(DelegationToken token) =>
        new()
        {
            PrincipalType = Principal.UserType,
            PrincipalName = token.Owner,
            TokenRequesterPrincipalType = Principal.UserType,
            TokenRequesterPrincipalName = token.Requester,
            IssueTimestamp = token.IssuedAtMs,
            ExpiryTimestamp = token.ExpiresAtMs,
            MaxTimestamp = token.RenewableUntilMs,
            TokenId = token.Id,
            Hmac = token.Secret,
            Renewers =
            [
                .. token.Renewers.Select(renewer => new DescribeDelegationTokenResponse.DescribedDelegationTokenRenewer
                {
                    PrincipalType = Principal.UserType,
                    PrincipalName = renewer,
                }),
            ],
        };
}
