using StreamCoord.Api.Models;

namespace StreamCoord.Gateway.Http;

/// <summary>Gives v3 resources their kind and addresses. One instance per request, because links use the request's base URL.</summary>
internal sealed class V3Links(HttpRequest request, ClusterIdentity cluster)
{
    public string Clusters { get; } = $"{request.Scheme}://{request.Host}{request.PathBase}/v3/clusters";

    /// <summary>Returns the URL of a path relative to the cluster's.</summary>
    public string Url(string path) => $"{Clusters}/{cluster.ClusterId}{path}";

    public V3Link To(string path) => new(Url(path));

    /// <summary>Sets the common fields. The path and the Confluent resource name are relative to the cluster's.</summary>
    public T Resource<T>(string kind, string path, string? name, T resource)
        where T : V3Resource =>
        resource with
        {
            Kind = kind,
            Metadata = new V3Metadata(Url(path), name is null ? null : $"crn:///kafka={cluster.ClusterId}{name}"),
            ClusterId = cluster.ClusterId,
        };

    public V3List<T> List<T>(string kind, string path, IEnumerable<T> data) => new(kind, new V3ListMetadata(Url(path), Next: null), data);
}
