using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Api.Models;
using StreamCoord.Security;

namespace StreamCoord.Gateway.Http.Security;

/// <summary>The routes of ACLs, users, roles, teams, delegation tokens, signing in and quotas.</summary>
internal static class SecurityRoutes
{
    private const string Json = "application/json";
    private const string Cluster = "/v3/clusters/{cluster}";

    public static void AddSecurityRoutes(this IServiceCollection services)
    {
        services.AddSingleton<LoginResource>();
        services.AddSingleton<QuotaResource>();
        services.AddSingleton<AclResource>();
        services.AddSingleton<UserResource>();
        services.AddSingleton<RoleResource>();
        services.AddSingleton<SecurityCheckResource>();
    }

    public static void MapSecurityRoutes(this IEndpointRouteBuilder routes)
    {
        MapAcls(routes);
        MapUsers(routes);
        MapRoles(routes);
        MapTeams(routes);
        MapTokens(routes);
        MapLogin(routes);
        MapQuotas(routes);
        routes.MapQuery(
            "/v1/security",
            context => context.RequestServices.GetRequiredService<SecurityCheckResource>().GetAsync(context),
            "Users",
            "List what is open, and what authorization would deny",
            new ClusterNeeds(AclOperation.Describe),
            new ApiParameter(
                "subtrees",
                ParameterKind.Flag,
                "true to add open_subtrees: up to 100 topmost znodes that every client may change."
            )
        );
    }

    private static void MapAcls(IEndpointRouteBuilder routes)
    {
        AclResource acls = routes.ServiceProvider.GetRequiredService<AclResource>();
        ApiParameter[] filter =
        [
            new(
                "resource_type",
                ParameterKind.Text,
                "TOPIC, GROUP, CLUSTER, TRANSACTIONAL_ID, DELEGATION_TOKEN, USER or ANY. Required for DELETE."
            ),
            new("resource_name", ParameterKind.Text, "Default: any."),
            new(
                "pattern_type",
                ParameterKind.Text,
                "LITERAL, PREFIXED, MATCH (all patterns matching the name) or ANY. Required for DELETE."
            ),
            new("principal", ParameterKind.Text, "User:name or Role:name. Default: any."),
            new("host", ParameterKind.Text, "Client address. Default: any."),
            new(
                "operation",
                ParameterKind.Text,
                "READ, WRITE, CREATE, DELETE, ALTER, DESCRIBE, CLUSTER_ACTION, DESCRIBE_CONFIGS, ALTER_CONFIGS, IDEMPOTENT_WRITE, "
                    + "CREATE_TOKENS, DESCRIBE_TOKENS, ALL or ANY. Required for DELETE."
            ),
            new("permission", ParameterKind.Text, "ALLOW, DENY or ANY. Required for DELETE."),
        ];
        var created = new ApiAnswer(StatusCodes.Status201Created, null, "Committed and in effect.");
        routes.MapModel(
            "GET",
            Cluster + "/acls",
            acls.ListAsync,
            "ACLs",
            "List ACLs",
            [new LivePart(), new ClusterNeeds(AclOperation.Describe), .. filter]
        );
        routes.Map(
            "POST",
            Cluster + "/acls",
            acls.CreateAsync,
            "ACLs",
            "Create an ACL",
            new ClusterNeeds(AclOperation.Alter),
            ApiBody.Of<AclBody>(),
            created
        );
        routes.Map(
            "POST",
            Cluster + "/acls:batch",
            acls.CreateBatchAsync,
            "ACLs",
            "Create several ACLs",
            new ClusterNeeds(AclOperation.Alter),
            ApiBody.Of<AclBatchBody>(),
            created
        );
        routes.MapModel(
            "DELETE",
            Cluster + "/acls",
            acls.DeleteAsync,
            "ACLs",
            "Delete matching ACLs",
            [new ClusterNeeds(AclOperation.Alter), .. filter, new ApiAnswer(StatusCodes.Status200OK, Json, "data: the deleted ACLs.")]
        );
    }

    private static void MapUsers(IEndpointRouteBuilder routes)
    {
        UserResource users = routes.ServiceProvider.GetRequiredService<UserResource>();
        var done = new ApiAnswer(StatusCodes.Status204NoContent, null, "Committed.");
        routes.MapModel(
            "GET",
            "/v1/users",
            _ => users.ListAsync(),
            "Users",
            "List stored users",
            new LivePart(),
            new ClusterNeeds(AclOperation.Describe)
        );
        routes.Map(
            "PUT",
            "/v1/users/{user}",
            users.PutAsync,
            "Users",
            "Create a user, or change a password",
            new ClusterNeeds(AclOperation.Alter),
            ApiBody.Of<PasswordBody>(),
            done
        );
        routes.Map("DELETE", "/v1/users/{user}", users.DeleteAsync, "Users", "Delete a user", new ClusterNeeds(AclOperation.Alter), done);
    }

    private static void MapRoles(IEndpointRouteBuilder routes)
    {
        const string Assignment = "/v1/roles/{role}/users/{user}";
        RoleResource roles = routes.ServiceProvider.GetRequiredService<RoleResource>();
        object[] change = [new ClusterNeeds(AclOperation.Alter), new ApiAnswer(StatusCodes.Status204NoContent, null, "Committed.")];
        routes.MapQuery(
            "/v1/roles",
            _ => roles.ListAsync(),
            "Users",
            "List roles with their users",
            new ClusterNeeds(AclOperation.Describe)
        );
        routes.Map("PUT", Assignment, context => roles.AlterAsync(context, isAssigned: true), "Users", "Assign a role", change);
        routes.Map("DELETE", Assignment, context => roles.AlterAsync(context, isAssigned: false), "Users", "Revoke a role", change);
    }

    private static void MapTeams(IEndpointRouteBuilder routes)
    {
        const string Tag = "Users";
        const string Team = "/v1/teams/{team}";
        object[] change = [new ClusterNeeds(AclOperation.Alter), new ApiAnswer(StatusCodes.Status204NoContent, null, "Committed.")];
        routes.MapQuery(
            "/v1/teams",
            context => context.Create<TeamResource>().ListAsync(context),
            Tag,
            "List the teams that the caller may see, with their use",
            ListQuery.Parameters
        );
        routes.MapQuery(Team, context => context.Create<TeamResource>().GetAsync(context), Tag, "Describe a team, with its use");
        routes.Map(
            "PUT",
            Team,
            context => context.Create<TeamResource>().PutAsync(context),
            Tag,
            "Create a team, or replace its definition",
            [.. change, ApiBody.Of<TeamDefinition>(), new ApiParameter("dry_run", ParameterKind.Flag, "true to check without writing.")]
        );
        routes.Map(
            "DELETE",
            Team,
            context => context.Create<TeamResource>().DeleteAsync(context),
            Tag,
            "Delete a team, and keep its topics and znodes",
            change
        );
    }

    private static void MapTokens(IEndpointRouteBuilder routes)
    {
        const string Tag = "Users";
        const string Token = "/v1/tokens/{token}";
        routes.MapQuery(
            "/v1/tokens",
            TokenResource.ListAsync,
            Tag,
            "List the delegation tokens that the caller may see",
            ListQuery.Parameters
        );
        routes.MapModel(
            "POST",
            "/v1/tokens",
            TokenResource.CreateAsync,
            Tag,
            "Create a delegation token",
            new CallerNeeded(),
            ApiBody.Of<TokenCreation>("By default, the caller is the owner."),
            new ApiAnswer(StatusCodes.Status201Created, Json, "token, and the password with which its id logs in.")
        );
        routes.MapModel("POST", Token + "/renew", TokenResource.RenewAsync, Tag, "Renew a delegation token", new CallerNeeded());
        routes.Map(
            "DELETE",
            Token,
            TokenResource.RevokeAsync,
            Tag,
            "Revoke a delegation token",
            new CallerNeeded(),
            new ApiAnswer(StatusCodes.Status204NoContent, null, "Committed.")
        );
    }

    private static void MapLogin(IEndpointRouteBuilder routes)
    {
        LoginResource logins = routes.ServiceProvider.GetRequiredService<LoginResource>();
        routes.Map(
            "POST",
            "/v1/login",
            logins.PostAsync,
            "Users",
            "Sign in",
            new ChangesNothing(),
            new CallerNeeded(),
            ApiBody.Of<Credentials>(),
            new ApiAnswer(StatusCodes.Status204NoContent, null, "Sets a cookie that every silo accepts for 12 hours.")
        );
        routes.MapModel(
            "GET",
            "/v1/login/provider",
            logins.GetProviderAsync,
            "Users",
            "Find the OpenID provider's page",
            new CallerNeeded()
        );
        routes.Map(
            "POST",
            "/v1/login/provider",
            logins.PostCodeAsync,
            "Users",
            "Sign in with the provider's code",
            new ChangesNothing(),
            new CallerNeeded(),
            ApiBody.Of<ProviderCode>("As in RFC 7636."),
            new ApiAnswer(StatusCodes.Status204NoContent, null, "Sets a cookie that every silo accepts for one hour.")
        );
        routes.Map(
            "POST",
            "/v1/login/kerberos",
            logins.PostKerberosAsync,
            "Users",
            "Sign in with the request's Kerberos ticket",
            new ChangesNothing(),
            new CallerNeeded(),
            new ApiAnswer(StatusCodes.Status204NoContent, null, "Sets a cookie that every silo accepts for one hour.")
        );
        routes.MapQuery(
            "/v1/me",
            logins.GetAsync,
            "Users",
            "Describe the caller and its rights on the cluster",
            new ApiParameter("topic", ParameterKind.Text, "List the rights on this topic instead."),
            new ApiParameter("group", ParameterKind.Text, "List the rights on this group instead."),
            new ApiParameter("schema", ParameterKind.Text, "List the rights on this subject instead.")
        );
    }

    private static void MapQuotas(IEndpointRouteBuilder routes)
    {
        QuotaResource quotas = routes.ServiceProvider.GetRequiredService<QuotaResource>();
        routes.MapQuery(
            "/v1/quotas",
            quotas.ListAsync,
            "Users",
            "List quotas",
            [new ClusterNeeds(AclOperation.DescribeConfigs), .. ListQuery.Parameters]
        );
        routes.Map(
            "PATCH",
            "/v1/quotas",
            quotas.PatchAsync,
            "Users",
            "Set or remove quotas",
            new ClusterNeeds(AclOperation.AlterConfigs),
            ApiBody.Of<Quota>("An empty name is the default. A null limit is removed."),
            new ApiAnswer(StatusCodes.Status204NoContent, null, "Committed.")
        );
    }
}
