using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Api.Models;
using StreamCoord.Security;

namespace StreamCoord.Gateway.Http.Security;

/// <summary><c>/v1/tokens</c>: delegation tokens. Only the response to a creation contains a password.</summary>
internal static class TokenResource
{
    public static async Task<Page<TokenSummary>> ListAsync(HttpContext context)
    {
        (StoreOutcome outcome, IReadOnlyList<DelegationToken> tokens) = await TokensOf(context).ListAsync(CallerOf(context));
        Require(context, outcome);
        return ListQuery
            .Of(context)
            .Apply(
                tokens.Select(Summarize),
                token => $"{token.Id} {token.Owner} {token.Requester}",
                ("issued_at", token => token.IssuedAt),
                ("expires_at", token => token.ExpiresAt),
                ("owner", token => token.Owner)
            );
    }

    public static async Task<CreatedToken> CreateAsync(HttpContext context)
    {
        TokenCreation body = await JsonBody.ReadAsync<TokenCreation>(context);
        if (body.Owner is null && context.Caller() is null)
        {
            RequestException.Throw(
                GatewayErrors.InvalidRequest(
                    "Authorization is off, so the caller has no name. Specify the owner, in the tool with --owner."
                )
            );
        }
        var request = new DelegationRequest(
            body.Owner is null ? null : Principal.User(body.Owner),
            [.. (body.Renewers ?? []).Select(renewer => Principal.User(renewer ?? ""))],
            body.LifetimeMs ?? 0
        );
        DelegationToken token = Require(context, await TokensOf(context).CreateAsync(CallerOf(context), request));
        context.Response.StatusCode = StatusCodes.Status201Created;
        context.Response.Headers.CacheControl = "no-store";
        return new CreatedToken(Summarize(token), Convert.ToBase64String(token.Secret.Span));
    }

    public static async Task<TokenSummary> RenewAsync(HttpContext context) =>
        Summarize(Require(context, await TokensOf(context).RenewAsync(CallerOf(context), IdOf(context), periodMs: 0)));

    public static async Task RevokeAsync(HttpContext context)
    {
        Require(context, await TokensOf(context).ExpireAsync(CallerOf(context), IdOf(context), periodMs: -1));
        context.Response.StatusCode = StatusCodes.Status204NoContent;
    }

    private static IDelegationTokens TokensOf(HttpContext context) => context.RequestServices.GetRequiredService<IDelegationTokens>();

    private static string IdOf(HttpContext context) => RequestParameters.Route(context, "token");

    // Without authorization no request has a user, and each may do everything, as with stored users.
    private static DelegationCaller CallerOf(HttpContext context) =>
        context.Features.Get<HttpCaller>() is { } caller
            ? new DelegationCaller(caller.Principal, caller.Allows)
            {
                LacksOwnLogin = caller.Principal == Principal.Anonymous,
                IsStoredUser = caller.AdmittedBy.Users.ContainsKey(caller.Principal.Name),
                IsAdministrator = context.AllowsCluster(AclOperation.Alter),
                ClaimedRoles = caller.ClaimedRoles,
            }
            : new DelegationCaller(Principal.Anonymous, (_, _, _) => true) { IsAdministrator = true };

    private static DelegationToken Require(HttpContext context, DelegationReply reply)
    {
        Require(context, reply.Outcome);
        return reply.Token!;
    }

    private static void Require(HttpContext context, StoreOutcome outcome)
    {
        if (outcome.Error == ErrorCode.DelegationTokenRequestNotAllowed)
        {
            throw context.Features.Get<HttpCaller>()!.Refuse(outcome.Error, "delegation tokens");
        }
        RequestException.ThrowIfFailed(outcome.Error, outcome.Message);
    }

    private static TokenSummary Summarize(DelegationToken token) =>
        new(token.Id, token.Owner, token.Requester, token.Renewers, token.IssuedAtMs, token.ExpiresAtMs, token.RenewableUntilMs)
        {
            Roles =
            [
                .. (token.ClaimedRoles ?? Enumerable.Empty<string>())
                    .Select(role => role[Role.Prefix.Length..])
                    .Order(StringComparer.Ordinal),
            ],
        };
}
