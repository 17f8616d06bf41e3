using System.Reflection;
using System.Text.Json;
using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.WebUtilities;
using StreamCoord.Api;
using StreamCoord.Gateway.Http.Schemas;

namespace StreamCoord.Gateway.Http.Tests;

/// <summary>Calls each route of StreamCoord.Api with a value for every parameter, and compares the request with the gateway's.</summary>
public sealed partial class TypedRouteTests
{
    private const string Name = "7";

    private static readonly V3Api Cluster = new(Name);

    private static readonly object[] Instances =
    [
        Cluster,
        Cluster.TopicConfigs(Name),
        Cluster.BrokerConfigs(Name),
        Cluster.BrokerDefaults(),
        new ConsumerApi($"/v1/groups/{Name}/consumers/{Name}"),
        RegistryApi.OfSilo,
    ];

    private static readonly Sample[] Samples =
    [
        .. from type in typeof(ApiRoute).Assembly.GetTypes()
        where !type.IsAssignableTo(typeof(ApiRoute))
        from method in type.GetMethods()
        where method.ReturnType.IsAssignableTo(typeof(ApiRoute)) && method is { IsGenericMethod: false, IsSpecialName: false }
        from instance in Instances.Where(type.IsInstanceOfType).DefaultIfEmpty()
        let route = Call(method, instance)
        select new Sample(method, route.GetType().GetMethod(nameof(PagedRoute<>.With)) is { } paging ? Call(paging, route) : route),
    ];

    [Fact]
    public async Task Every_route_is_in_the_document_with_its_method_and_parameters()
    {
        await using GatewayHost host = await GatewayHost.StartAsync();
        Dictionary<string, string[]> documented = (
            from path in (await host.GetAsync("/openapi/v1.json")).Json.GetProperty("paths").EnumerateObject()
            from operation in path.Value.EnumerateObject()
            select (OperationOf(operation.Name, path.Name), QueryOf(operation.Value))
        ).ToDictionary();
        Sample[] samples = [.. Samples.Where(sample => !sample.IsOf(typeof(RegistryApi)) && !sample.IsOf(typeof(HealthApi)))];

        Assert.NotEmpty(samples);
        Assert.All(samples, sample => Assert.Contains(sample.Operation, documented));
        IEnumerable<string> unlisted =
            from sample in samples
            let names = string.Join(' ', sample.Query.Except(documented[sample.Operation]))
            where names is not ""
            select $"{sample}: {names}";
        Assert.Empty(unlisted);
    }

    [Fact]
    public async Task A_route_has_the_model_that_the_gateway_declares()
    {
        await using GatewayHost host = await GatewayHost.StartAsync();
        // The tool prints whole records and AdminServer's fields as they arrive, and a watch is a stream.
        string[] untyped = ["RecordApi.Fetch", "KeyApi.Read", "KeyApi.History", "ZNodeApi.Watch", "ZNodeApi.Command"];
        (Sample Sample, Type[] Models)[] declared =
        [
            .. from endpoint in host.Endpoints
            from answer in endpoint.Metadata.GetOrderedMetadata<ApiAnswer>()
            where answer.Model is not null
            from method in endpoint.Metadata.GetRequiredMetadata<IHttpMethodMetadata>().HttpMethods
            join sample in Samples on OperationOf(method, endpoint.RoutePattern.RawText!) equals sample.Operation
            where !untyped.Contains($"{sample}")
            select (sample, answer.Views.Append(answer.Model!).ToArray()),
        ];

        Assert.NotEmpty(declared);
        Assert.All(declared, each =>
            Assert.Contains(each.Models, model => typeof(ApiRoute<>).MakeGenericType(model).IsInstanceOfType(each.Sample.Route))
        );
    }

    [Fact]
    public void The_registry_serves_its_routes() =>
        Assert.All(Samples.Where(sample => sample.IsOf(typeof(RegistryApi))), sample =>
            Assert.NotNull(RegistryRoutes.Match(sample.Route.Method.Method, sample.Path.Split('/')[1..]))
        );

    [Fact]
    public void No_route_is_declared_twice() => Assert.Distinct(Samples.Select(sample => (sample.Route.Method, sample.Route.Url)));

    [Fact]
    public void Only_files_are_downloads() =>
        Assert.Equal(
            ["ClusterApi.Backup", "RecordApi.Export", "RecordApi.Value", "ZNodeApi.Data"],
            Samples.Where(sample => Downloads.Includes(sample.Route.Url)).Select(sample => $"{sample}").Order(StringComparer.Ordinal)
        );

    [Fact]
    public void Names_are_escaped_once()
    {
        Assert.Equal("/v1/queues/a%2F%3F%25/dead/count?reason=b%26c%3D%23", QueueApi.CountLetters("a/?%", "b&c=#").Url);
        Assert.Equal("/v1/groups/a%2Fb/lags?filter=%2B", GroupApi.Lags("a/b").With(filter: "+").Url);
        Assert.Equal("/v3/clusters/7/topics/a%20b/configs/c%2Fd", Cluster.TopicConfigs("a b").Set("c/d").Url);
        Assert.Equal("/v1/znodes/a%20b/c%3F?view=stat", ZNodeApi.Stat("/a b/c?").Url);
        Assert.Equal(["mode", "mode/a%2Fb"], [RegistryApi.Relative.Mode("").Url, RegistryApi.Relative.Mode("a/b").Url]);
    }

    [Fact]
    public void An_empty_value_is_left_out_unless_it_is_a_condition()
    {
        Assert.Equal("/v1/series", ClusterApi.Series(topic: "", group: null, tier: false).Url);
        Assert.Equal("/v1/records:copy?topic=a&topic=b&key=&target=c", RecordApi.Copy(new(["a", "b"], Key: ""), "c").Url);
    }

    [Fact]
    public void A_selection_is_restored_from_its_query()
    {
        string query = new RecordSelection(["a", "b"], "+ &,é", "", "h=1", "$.a", "1", "2", "3", "4", "5", "hex", "text").ToQuery();

        Assert.Equal(query, RecordSelection.FromQuery(query).ToQuery());
    }

    private static ApiRoute Call(MethodInfo method, object? instance) => (ApiRoute)method.Invoke(instance, ArgumentsOf(method))!;

    private static object[] ArgumentsOf(MethodBase method) => [.. method.GetParameters().Select(ValueOf)];

    private static object ValueOf(ParameterInfo parameter) =>
        (Nullable.GetUnderlyingType(parameter.ParameterType) ?? parameter.ParameterType) switch
        {
            var type when type == typeof(string) => parameter.Name == "path" ? $"/{Name}" : Name,
            var type when type == typeof(string[]) => new[] { Name },
            var type when type == typeof(bool) => true,
            { IsPrimitive: true } type => Convert.ChangeType(Name, type, provider: null),
            var type => Activator.CreateInstance(type, ArgumentsOf(type.GetConstructors().Single()))!,
        };

    private static string OperationOf(string method, string template) =>
        $"{method.ToUpperInvariant()} {Placeholder().Replace(template, Name)}";

    private static string[] QueryOf(JsonElement operation) =>
        operation.TryGetProperty("parameters", out JsonElement all)
            ?
            [
                .. all.EnumerateArray()
                    .Where(each => each.GetProperty("in").ValueEquals("query"))
                    .Select(each => $"{each.GetProperty("name")}"),
            ]
            : [];

    [GeneratedRegex(@"\{.*?\}")]
    private static partial Regex Placeholder();

    private sealed record Sample(MethodInfo Declaration, ApiRoute Route)
    {
        public string Path => Route.Url.Split('?')[0];

        public string Operation => $"{Route.Method} {Path}";

        public IEnumerable<string> Query => QueryHelpers.ParseQuery(Route.Url[Path.Length..]).Keys;

        public bool IsOf(Type api) => Declaration.DeclaringType == api;

        public override string ToString() => $"{Declaration.DeclaringType!.Name}.{Declaration.Name}";
    }
}
