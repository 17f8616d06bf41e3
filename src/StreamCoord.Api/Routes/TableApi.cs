using StreamCoord.Api.Models;
using static System.Net.Http.HttpMethod;

namespace StreamCoord.Api;

/// <summary>Iceberg tables.</summary>
internal static class TableApi
{
    public static ApiRoute<Page<TableSummary>> List() => new(Get, "/v1/tables");

    public static ApiRoute<TableDetail> Describe(string topic) => new(Get, $"/v1/topics/{topic}/table");

    public static ApiRoute Remove(string topic) => new(Delete, $"/v1/topics/{topic}/table");

    public static ApiRoute<TableVerification> Verify(string topic) => new(Post, $"/v1/topics/{topic}/table:verify");

    public static ApiRoute<TableProposal> Propose(string topic, string? mode = null) =>
        new(Get, $"/v1/topics/{topic}/table/proposal", ("mode", mode));

    public static ApiRoute<TableRowSample> Rows(string topic, string? @namespace = null, int? offset = null) =>
        new(Get, $"/v1/topics/{topic}/table/rows", ("namespace", @namespace), ("offset", offset));
}
