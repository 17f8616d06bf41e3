using Microsoft.Extensions.Options;
using StreamCoord.Api.Models;
using StreamCoord.Security;

namespace StreamCoord.Gateway.Http.Security;

/// <summary>
/// Handles /v3/clusters/{cluster_id}/acls. A change is durable and enforced on this silo before the response is sent. Thread-safe.
/// </summary>
internal sealed class AclResource(ISecurityStore store, ClusterIdentity cluster, IOptions<HttpGatewayOptions> options)
{
    public Task<V3List<KafkaAcl>> ListAsync(HttpContext context)
    {
        RequestParameters.RequireCluster(context, cluster);
        AclFilter filter = FilterOf(context, isComplete: false);
        var links = new V3Links(context.Request, cluster);
        return Task.FromResult(
            links.List(
                "KafkaAclList",
                $"/acls{context.Request.QueryString.ToUriComponent()}",
                store.Current.Acls.All.Where(filter.Matches).Select(acl => ModelOf(links, acl))
            )
        );
    }

    public async Task CreateAsync(HttpContext context)
    {
        RequestParameters.RequireCluster(context, cluster);
        AclBinding acl = BindingOf(await JsonBody.ReadAsync<AclBody>(context));
        await CreateAsync([acl]);
        context.Response.Headers.Location = ModelOf(new V3Links(context.Request, cluster), acl).Metadata?.Self;
        context.Response.StatusCode = StatusCodes.Status201Created;
    }

    public async Task CreateBatchAsync(HttpContext context)
    {
        RequestParameters.RequireCluster(context, cluster);
        AclBatchBody body = await JsonBody.ReadAsync<AclBatchBody>(context);
        if (body.Data is not { Count: > 0 } || body.Data.Count > options.Value.ProduceBatchEntriesMax)
        {
            RequestException.Throw(
                GatewayErrors.Unprocessable(
                    $"Payload error. 'data' is required: an array of 1 to {options.Value.ProduceBatchEntriesMax} access control lists."
                )
            );
        }
        await CreateAsync([.. body.Data!.Select(BindingOf)]);
        context.Response.Headers.Location = new V3Links(context.Request, cluster).Url("/acls");
        context.Response.StatusCode = StatusCodes.Status201Created;
    }

    public async Task<DeletedAcls> DeleteAsync(HttpContext context)
    {
        RequestParameters.RequireCluster(context, cluster);
        (StoreOutcome outcome, IReadOnlyList<AclBinding> deleted) = await store.DeleteAclsAsync(FilterOf(context, isComplete: true));
        RequestException.ThrowIfFailed(outcome.Error, outcome.Message);
        var links = new V3Links(context.Request, cluster);
        return new DeletedAcls(deleted.Select(acl => ModelOf(links, acl)));
    }

    private async Task CreateAsync(IReadOnlyList<AclBinding> acls)
    {
        if (acls.Select(acl => acl.Check()).FirstOrDefault(problem => problem is not null) is { } problem)
        {
            RequestException.Throw(GatewayErrors.Of(ErrorCode.InvalidRequest, problem));
        }
        foreach (StoreOutcome outcome in await store.CreateAclsAsync(acls))
        {
            RequestException.ThrowIfFailed(outcome.Error, outcome.Message);
        }
    }

    private static AclBinding BindingOf(AclBody? body)
    {
        if (body is null)
        {
            throw new RequestException(GatewayErrors.Unprocessable("Payload error. Each element of 'data' must be an ACL."));
        }
        return new AclBinding(
            new AclPattern(
                Required<AclResourceType>("resource_type", body.ResourceType),
                Required("resource_name", body.ResourceName),
                Required<AclPatternType>("pattern_type", body.PatternType)
            ),
            new AclRule(
                Required("principal", body.Principal),
                Required("host", body.Host),
                SubjectOperations.TryRead(body.Operation, body.ResourceType, body.ResourceName)
                    ?? Required<AclOperation>("operation", body.Operation),
                Required<AclEffect>("permission", body.Permission)
            )
        );
    }

    /// <summary>Parses the ACL filter in the query string.</summary>
    /// <param name="context">The request.</param>
    /// <param name="isComplete">Whether the enum fields are required, so that an omitted parameter cannot delete every ACL.</param>
    private static AclFilter FilterOf(HttpContext context, bool isComplete)
    {
        var filter = new AclFilter(
            Word("resource_type", AclResourceType.Any),
            Text("resource_name"),
            Word("pattern_type", AclPatternType.Any),
            Text("principal"),
            Text("host"),
            SubjectOperations.TryRead(Text("operation"), Text("resource_type"), Text("resource_name"))
                ?? Word("operation", AclOperation.Any),
            Word("permission", AclEffect.Any)
        )
        {
            IncludesSubjects = true,
        };
        return filter.Check() is { } problem ? throw new RequestException(GatewayErrors.Of(ErrorCode.InvalidRequest, problem)) : filter;

        string? Text(string name) => RequestParameters.Query(context, name) is { Length: > 0 } text ? text : null;

        T Word<T>(string name, T @default)
            where T : struct, Enum =>
            Text(name) is { } word ? AclWords.TryRead<T>(word) ?? throw Unknown<T>(name, word)
            : isComplete
                ? throw new RequestException(
                    GatewayErrors.InvalidRequest(
                        $"The parameter {name} is required: {string.Join(", ", Enum.GetValues<T>().Skip(1).Select(AclWords.Write))}."
                    )
                )
            : @default;
    }

    private static string Required(string name, string? text) =>
        text is { Length: > 0 } ? text : throw new RequestException(GatewayErrors.Unprocessable($"Payload error. '{name}' is required."));

    private static T Required<T>(string name, string? word)
        where T : struct, Enum => AclWords.TryRead<T>(Required(name, word)) ?? throw Unknown<T>(name, word!);

    private static RequestException Unknown<T>(string name, string word)
        where T : struct, Enum =>
        new(
            GatewayErrors.InvalidRequest(
                $"'{name}' is '{word}': expected one of {string.Join(", ", Enum.GetValues<T>().Skip(1).Select(AclWords.Write))}."
            )
        );

    private static KafkaAcl ModelOf(V3Links links, AclBinding acl)
    {
        var model = new KafkaAcl(
            AclWords.Write(acl.Pattern.ResourceType),
            acl.Pattern.Name,
            AclWords.Write(acl.Pattern.PatternType),
            acl.Rule.Principal,
            acl.Rule.Host,
            AclWords.Write(acl.Rule.Operation),
            AclWords.Write(acl.Rule.Permission)
        );
        return links.Resource("KafkaAcl", $"/acls?{model.ToFilter()}", name: null, model);
    }
}
