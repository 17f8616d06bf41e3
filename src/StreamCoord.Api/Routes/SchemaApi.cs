using StreamCoord.Api.Models;
using static System.Net.Http.HttpMethod;

namespace StreamCoord.Api;

/// <summary>Browsing the schema registry. <see cref="RegistryApi"/> changes it.</summary>
internal static class SchemaApi
{
    public static PagedRoute<SubjectSummary> List(string? topic = null) => new(Get, "/v1/schemas", ("topic", topic));

    public static ApiRoute<SchemaDetail> Describe(string subject, long? version = null) =>
        new(Get, "/v1/schemas/version", ("subject", subject), ("version", version));
}
