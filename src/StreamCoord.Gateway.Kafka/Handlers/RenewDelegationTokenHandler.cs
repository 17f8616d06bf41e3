using StreamCoord.Gateway.Kafka.Dispatch;
using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.Security;

namespace StreamCoord.Gateway.Kafka.Handlers;

/// <summary>Postpones the expiry of a delegation token.</summary>
internal sealed class RenewDelegationTokenHandler(IDelegationTokens tokens)
    : ApiHandler<RenewDelegationTokenRequest, RenewDelegationTokenResponse>
{
    /// <inheritdoc/>
    protected override async Task<RenewDelegationTokenResponse> HandleAsync(
        RenewDelegationTokenRequest request,
        KafkaRequestContext context
    )
    {
        (StoreOutcome outcome, DelegationToken? token) = await tokens.RenewAsync(
            context.Client.AsDelegationCaller(context.Access),
            DelegationToken.IdOf(request.Hmac.Span),
            request.RenewPeriodMs
        );
        return new RenewDelegationTokenResponse { ErrorCode = (short)outcome.Error, ExpiryTimestampMs = token?.ExpiresAtMs ?? -1 };
    }
}
