using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Api;
using StreamCoord.Api.Models;
using StreamCoord.Schemas;
using StreamCoord.Schemas.Formats;
using StreamCoord.Schemas.Registry;
using StreamCoord.Security;
using StreamCoord.Topics;

namespace StreamCoord.Gateway.Http.Schemas;

/// <summary><c>/v1/schemas</c>: in one response, what would take many requests to Confluent's routes. Serves one request.</summary>
internal sealed class SchemaBrowser(HttpContext context, SchemaParser parser, RegistryState state, HashSet<string> topics)
{
    private const string Tag = "Schemas";

    public static void Map(IEndpointRouteBuilder routes)
    {
        routes.MapQuery(
            "/v1/schemas",
            async context => (await OpenAsync(context)).List(),
            Tag,
            "List subjects with their latest versions",
            [new ApiParameter("topic", ParameterKind.Text, "Only the subjects of this topic."), .. ListQuery.Parameters]
        );
        routes.MapQuery(
            "/v1/schemas/version",
            async context => (await OpenAsync(context)).Describe(),
            Tag,
            "Describe a version, with its references and a sample value",
            new ApiParameter("subject", ParameterKind.Text, "The subject. Required."),
            new ApiParameter("version", ParameterKind.Number, "Default: the latest.")
        );
    }

    private static async Task<SchemaBrowser> OpenAsync(HttpContext context)
    {
        IServiceProvider services = context.RequestServices;
        ISchemaRegistry registry = services.GetService<ISchemaRegistry>()
            ?? throw new RequestException(GatewayErrors.NotFound("This host has no schema registry."));
        ITopicCatalogueGrain catalogue = services.GetRequiredService<IGrainFactory>().GetGrain<ITopicCatalogueGrain>(0);
        IReadOnlyCollection<string> topics = await services.GetRequiredService<HeardTopics>().ListAsync(catalogue.List);
        // Leaves the socket thread: there can be many thousands of subjects.
        RegistryState state = (await registry.TrySyncAsync().ConfigureAwait(ConfigureAwaitOptions.ForceYielding)).State;
        return new SchemaBrowser(context, registry.Parser, state, [.. topics]);
    }

    private static VersionSummary Summarize(SchemaVersion version) =>
        new(version.Version, version.Id, version.Type.Name(), version.TimestampMs, version.Deleted);

    private Page<SubjectSummary> List()
    {
        string? topic = RequestParameters.Query(context, "topic");
        return ListQuery
            .Of(context)
            .Summarize(
                state.Subjects.Keys.Where(subject => context.MayRead(subject) && (topic is null || TopicsOf(subject).Contains(topic))),
                subject => subject,
                Summarize,
                ("name", subject => subject.Name),
                ("type", subject => subject.Type),
                ("version", subject => subject.Version),
                ("id", subject => subject.Id)
            );
    }

    private SchemaDetail Describe()
    {
        string name = RequestParameters.Query(context, "subject")
            ?? throw new RequestException(GatewayErrors.InvalidRequest("Specify the parameter subject."));
        string subject = context.RequireSubject(AclOperation.Read, state.Locate(state.FollowAlias(SubjectNames.Qualify(name))));
        int number = RequestParameters.Number(context, "version", RegistryQueries.Latest, 1, int.MaxValue);
        SchemaVersion version = Find(subject, number)
            ?? throw new RequestException(
                GatewayErrors.NotFound(number > 0 ? $"Subject '{name}' has no version {number}." : $"There is no subject '{name}'.")
            );
        IEnumerable<SchemaLink> referrers =
            from referrer in state.All
            from link in LinksOf(referrer)
            where (link.Subject, link.Version) == (subject, version.Version) && !referrer.Deleted && context.MayRead(referrer.Subject)
            orderby referrer.Id
            select new SchemaLink(link.Name, referrer.Subject, referrer.Version);
        (string? sample, string? problem) = Try(version);
        return new SchemaDetail(
            Summarize(subject),
            [.. state.VersionsOf(subject).Select(Summarize).Reverse()],
            Summarize(version),
            IndentedJson.Of(version.Schema) ?? version.Schema,
            [.. LinksOf(version)],
            [.. referrers],
            IndentedJson.Of(sample) ?? sample,
            problem
        );
    }

    private static IEnumerable<SchemaLink> LinksOf(SchemaVersion version) =>
        version.References?.Select(each => new SchemaLink(each.Name, SubjectNames.Qualify(each.Subject, version.Context), each.Version))
        ?? [];

    private SchemaVersion? Find(string subject, int number) =>
        state.Find(subject, number) ?? state.Find(subject, number, includesDeleted: true);

    private (string? Sample, string? Problem) Try(SchemaVersion version)
    {
        ParsedSchema? parsed = null;
        try
        {
            parsed = parser.Parse(state, version);
            return (parsed.CreateSample()?.ToJsonString(), null);
        }
        catch (SchemaException failure)
        {
            return (null, parsed is null ? failure.Message : null);
        }
    }

    private SubjectSummary Summarize(string subject)
    {
        SchemaVersion latest = Find(subject, RegistryQueries.Latest)!;
        (string? level, string? mode) = context.AllowsSubject(AclOperation.DescribeConfigs, subject)
            ? (state.ConfigOf(subject, parser.Options).CompatibilityLevel, state.HasOtherWriter ? Modes.ReadOnly : state.ModeOf(subject))
            : (null, null);
        return new(subject, latest.Type.Name(), latest.Version, latest.Id, latest.Deleted, level, mode, TopicsOf(subject))
        {
            IsInferred = latest.IsInferred(),
        };
    }

    // The name strategies append "-key", "-value" or a record's name, which has no dash.
    private string[] TopicsOf(string subject)
    {
        string name = SubjectNames.Split(subject).Name;
        string topic = name[..Math.Max(0, name.LastIndexOf('-'))];
        return topics.Contains(topic) && context.AllowsTopic(AclOperation.Describe, topic) ? [topic] : [];
    }
}
