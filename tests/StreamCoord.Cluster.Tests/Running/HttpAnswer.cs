using System.Net;
using System.Text.Json;

namespace StreamCoord.Cluster.Tests.Running;

/// <summary>A silo's HTTP response.</summary>
internal sealed record HttpAnswer(HttpStatusCode Status, string Body)
{
    public JsonElement Json => JsonElement.Parse(Body);

    // The generated text would include Json, which throws for any other body.
    public override string ToString() => $"{(int)Status} {Body}";
}
