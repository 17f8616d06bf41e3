using StreamCoord.Gateway.Kafka.Dispatch;
using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.Security;

namespace StreamCoord.Gateway.Kafka.Handlers;

/// <summary>Creates a delegation token for the client (KIP-48), or for another user (KIP-373).</summary>
internal sealed class CreateDelegationTokenHandler(IDelegationTokens tokens)
    : ApiHandler<CreateDelegationTokenRequest, CreateDelegationTokenResponse>
{
    /// <inheritdoc/>
    protected override async Task<CreateDelegationTokenResponse> HandleAsync(
        CreateDelegationTokenRequest request,
        KafkaRequestContext context
    )
    {
        DelegationCaller caller = context.Client.AsDelegationCaller(context.Access);
        Principal owner = request.OwnerPrincipalName is { Length: > 0 } name
            ? new(request.OwnerPrincipalType ?? "", name)
            : caller.Principal;
        Principal[] renewers = [.. request.Renewers.Select(renewer => new Principal(renewer.PrincipalType, renewer.PrincipalName))];
        (StoreOutcome outcome, DelegationToken? token) = await tokens.CreateAsync(caller, new(owner, renewers, request.MaxLifetimeMs));
        return new CreateDelegationTokenResponse
        {
            ErrorCode = (short)outcome.Error,
            PrincipalType = owner.Type,
            PrincipalName = owner.Name,
            TokenRequesterPrincipalType = caller.Principal.Type,
            TokenRequesterPrincipalName = caller.Principal.Name,
            IssueTimestampMs = token?.IssuedAtMs ?? -1,
            ExpiryTimestampMs = token?.ExpiresAtMs ?? -1,
            MaxTimestampMs = token?.RenewableUntilMs ?? -1,
            TokenId = token?.Id ?? "",
            Hmac = token?.Secret ?? default,
        };
    }
}
