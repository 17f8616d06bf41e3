using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using StreamCoord.Api;
using StreamCoord.Api.Models;
using StreamCoord.Gateway.Http.Schemas;
using StreamCoord.Problems;
using StreamCoord.Security;

namespace StreamCoord.Gateway.Http.Security;

/// <summary><c>/v1/login</c> and <c>/v1/me</c>.</summary>
internal sealed class LoginResource(
    UserDirectory users,
    LoginTickets tickets,
    HttpAuthentication authentication,
    ClusterIdentity cluster,
    IOptions<HttpGatewayOptions> options,
    ISignInProvider? provider = null
)
{
    // Browsers drop a cookie whose name and value exceed 4,096 bytes.
    private const int CookieBytesMax = 4_000;

    private static readonly AclOperation[] Operations =
    [
        AclOperation.Read,
        AclOperation.Write,
        AclOperation.Create,
        AclOperation.Delete,
        AclOperation.Alter,
        AclOperation.Describe,
        AclOperation.DescribeConfigs,
        AclOperation.AlterConfigs,
    ];

    public async Task PostAsync(HttpContext context)
    {
        Credentials body = await JsonBody.ReadAsync<Credentials>(context);
        if (body is not { User.Length: > 0, Password.Length: > 0 } || !users.Verify(body.User, body.Password))
        {
            await authentication.DelayFailureAsync(context);
            throw new RequestException(GatewayErrors.Unauthenticated("The user or the password is wrong."));
        }
        SignIn(context, body.User, isOfProvider: false);
    }

    // The request's ticket has been checked like that of any other request.
    public Task PostKerberosAsync(HttpContext context)
    {
        if (users.Kerberos is null)
        {
            throw new RequestException(GatewayErrors.NotFound("This silo has no keytab. Set StreamCoord:Kerberos:KeytabPath."));
        }
        if (
            !HttpAuthentication.HasScheme(context.Request, HttpAuthentication.Negotiate)
            || context.Features.Get<TokenUser>() is not { } user
        )
        {
            throw new RequestException(GatewayErrors.Unauthenticated("Send a Kerberos ticket, as curl --negotiate does."));
        }
        SignIn(context, user.Name, isOfProvider: true);
        return Task.CompletedTask;
    }

    public async Task<ProviderPage> GetProviderAsync(HttpContext context) =>
        new(await AskProviderAsync(context, asked => asked.FindPageAsync()));

    public async Task PostCodeAsync(HttpContext context)
    {
        if (await JsonBody.ReadAsync<ProviderCode>(context) is not ({ } code, { } verifier, { } redirect))
        {
            throw new RequestException(GatewayErrors.InvalidRequest("Specify code, verifier and redirect."));
        }
        TokenUser user = await AskProviderAsync(context, asked => asked.RedeemAsync(code, verifier, redirect));
        SignIn(context, user.Name, isOfProvider: true, user.Roles);
    }

    private async Task<T> AskProviderAsync<T>(HttpContext context, Func<ISignInProvider, Task<T>> ask)
    {
        try
        {
            return await ask(
                provider ?? throw new RequestException(GatewayErrors.NotFound("This silo has no provider. Set StreamCoord:OAuth:ClientId."))
            );
        }
        catch (SaslException failure)
        {
            await authentication.DelayFailureAsync(context, failure.Message);
            throw new RequestException(
                failure.IsRetriable ? GatewayErrors.Unavailable(failure.Message) : GatewayErrors.Unauthenticated(failure.Message)
            );
        }
    }

    private void SignIn(HttpContext context, string user, bool isOfProvider, IReadOnlySet<string>? roles = null)
    {
        string ticket = tickets.Issue(user, roles, isOfProvider);
        if (roles is not null && ticket.Length > CookieBytesMax)
        {
            throw new RequestException(
                GatewayErrors.InvalidRequest($"The {roles.Count} roles of '{user}' do not fit into a cookie. Let the provider send fewer.")
            );
        }
        context.Response.Cookies.Append(
            ApiClient.LoginCookie,
            ticket,
            new CookieOptions
            {
                HttpOnly = true,
                SameSite = SameSiteMode.Strict,
                Secure = context.Request.IsHttps,
                MaxAge = LoginTickets.LifetimeOf(isOfProvider),
            }
        );
        context.Response.StatusCode = StatusCodes.Status204NoContent;
    }

    public Task<Identity> GetAsync(HttpContext context)
    {
        (string? topic, string? group) = (RequestParameters.Query(context, "topic"), RequestParameters.Query(context, "group"));
        Principal caller = context.Caller() ?? Principal.Anonymous;
        string[] allowed = [.. Operations.Where(Allows).Select(AclWords.Write)];
        return Task.FromResult(
            new Identity(
                cluster.ClusterId,
                caller.Name,
                caller != Principal.Anonymous,
                authentication.IsEnabled,
                options.Value.ReadOnly,
                allowed
            )
            {
                HasProvider = provider is not null,
                IsOutage =
                    context.RequestServices.GetService<IClusterProblems>()?.ListOwn().Any(each => each.Kind.Name == "tree-unavailable")
                    == true,
                Roles = [.. context.Features.Get<HttpCaller>()?.Requester.Roles.Select(role => role[Role.Prefix.Length..]) ?? []],
                HasKerberos = users.Kerberos is not null,
            }
        );

        bool Allows(AclOperation operation) =>
            topic is not null ? context.AllowsTopic(operation, topic)
            : group is not null ? context.AllowsGroup(operation, group)
            : RequestParameters.Query(context, "schema") is { } subject ? context.AllowsSubject(operation, subject)
            : context.AllowsCluster(operation);
    }
}
