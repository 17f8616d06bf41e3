using StreamCoord.Gateway.Kafka.Dispatch;
using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.Security;

namespace StreamCoord.Gateway.Kafka.Handlers;

/// <summary>Sets the expiry of a delegation token, or deletes it.</summary>
internal sealed class ExpireDelegationTokenHandler(IDelegationTokens tokens)
    : ApiHandler<ExpireDelegationTokenRequest, ExpireDelegationTokenResponse>
{
    /// <inheritdoc/>
    protected override async Task<ExpireDelegationTokenResponse> HandleAsync(
        ExpireDelegationTokenRequest request,
        KafkaRequestContext context
    )
    {
        (StoreOutcome outcome, DelegationToken? token) = await tokens.ExpireAsync(
            context.Client.AsDelegationCaller(context.Access),
            DelegationToken.IdOf(request.Hmac.Span),
            request.ExpiryTimePeriodMs
        );
        return new ExpireDelegationTokenResponse { ErrorCode = (short)outcome.Error, ExpiryTimestampMs = token?.ExpiresAtMs ?? -1 };
    }
}
