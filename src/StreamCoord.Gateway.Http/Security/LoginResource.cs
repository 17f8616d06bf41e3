using Microsoft.Extensions.Options;
using StreamCoord.Api;
using StreamCoord.Api.Models;
using StreamCoord.Security;

namespace StreamCoord.Gateway.Http.Security;

/// <summary><c>/v1/login</c> and <c>/v1/me</c>.</summary>
internal sealed class LoginResource(
    UserDirectory users,
    LoginTickets tickets,
    HttpAuthentication authentication,
    ClusterIdentity cluster,
    IOptions<HttpGatewayOptions> options
)
{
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
        Credentials body = await JsonBody.ReadAsync(context, ApiJson.Default.Credentials);
        if (body is not { User.Length: > 0, Password.Length: > 0 } || !users.Verify(body.User, body.Password))
        {
            await authentication.DelayFailureAsync(context);
            throw new RequestException(GatewayErrors.Unauthenticated("The user or the password is wrong."));
        }
        context.Response.Cookies.Append(
            ApiClient.LoginCookie,
            tickets.Issue(body.User),
            new CookieOptions
            {
                HttpOnly = true,
                SameSite = SameSiteMode.Strict,
                Secure = context.Request.IsHttps,
                MaxAge = LoginTickets.Lifetime,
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
        );

        bool Allows(AclOperation operation) =>
            topic is not null ? context.AllowsTopic(operation, topic)
            : group is not null ? context.AllowsGroup(operation, group)
            : context.AllowsCluster(operation);
    }
}
