using StreamCoord.Gateway.Kafka.Configs;
using StreamCoord.Gateway.Kafka.Dispatch;
using StreamCoord.Protocol.Kafka;
using StreamCoord.Protocol.Kafka.Messages;

namespace StreamCoord.Gateway.Kafka.Handlers;

/// <summary>Returns the API versions in the <see cref="ApiTable"/> and the cluster's features.</summary>
internal sealed class ApiVersionsHandler(Func<ApiTable> apis, ClusterIdentity self) : IApiHandler
{
    private const short UnknownVersionAnswer = 0;

    /// <inheritdoc/>
    public short ApiKey => ApiVersionsRequest.ApiKey;

    /// <inheritdoc/>
    public short VersionMin => ApiVersionsRequest.VersionMin;

    /// <inheritdoc/>
    public short VersionMax => ApiVersionsRequest.VersionMax;

    /// <summary>
    /// Responds to an unsupported ApiVersions version with the supported versions in v0 format, which every client can read (KIP-511).
    /// Other APIs have no such fallback.
    /// </summary>
    /// <exception cref="KafkaFormatException">The request is for another API.</exception>
    public static Task<KafkaResponse> AnswerUnknownVersion(KafkaRequestContext context, ApiTable apis)
    {
        return context.ApiKey == ApiVersionsRequest.ApiKey
            ? Task.FromResult(new KafkaResponse(List(apis, ErrorCode.UnsupportedVersion), UnknownVersionAnswer, hasTags: false, []))
            : throw new KafkaFormatException($"API {context.ApiKey} does not support version {context.Version}.");
    }

    /// <inheritdoc/>
    public bool IsFlexible(short version) => ApiVersionsRequest.IsFlexible(version);

    /// <inheritdoc/>
    public ValueTask<Task<KafkaResponse>> BeginAsync(ReadOnlyMemory<byte> body, KafkaRequestContext context)
    {
        var reader = new KafkaReader(body);
        ApiVersionsRequest request = ApiVersionsRequest.Read(ref reader, context.Version);
        bool isSound = context.Version < 3 || (IsSoftwareWord(request.ClientSoftwareName) && IsSoftwareWord(request.ClientSoftwareVersion));
        if (isSound && context.Version >= 3)
        {
            context.Client.Software = (request.ClientSoftwareName, request.ClientSoftwareVersion);
        }
        ErrorCode error = isSound ? CheckDestination(request) : ErrorCode.InvalidRequest;
        ApiVersionsResponse response = error == ErrorCode.None ? List(apis(), error) : new() { ErrorCode = (short)error };
        // The response header never has tagged fields, because the client parses it before it knows the broker's versions.
        return new(Task.FromResult(new KafkaResponse(response, context.Version, hasTags: false, [])));
    }

    // A client can name the broker that it means, and so learns that its address now belongs to another (KIP-1242).
    private ErrorCode CheckDestination(ApiVersionsRequest request) =>
        (request.ClusterId, request.NodeId) switch
        {
            (null, -1) => ErrorCode.None,
            (null, _) or (_, -1) => ErrorCode.InvalidRequest,
            var meant => meant == (self.ClusterId, self.NodeId.Value) ? ErrorCode.None : ErrorCode.RebootstrapRequired,
        };

    private static ApiVersionsResponse List(ApiTable apis, ErrorCode error) =>
        new()
        {
            ErrorCode = (short)error,
            ApiKeys =
            [
                .. apis.All.Select(api => new ApiVersionsResponse.ApiVersion
                {
                    ApiKey = api.ApiKey,
                    MinVersion = api.VersionMin,
                    MaxVersion = api.VersionMax,
                }),
            ],
            SupportedFeatures = Features.Supported,
            FinalizedFeaturesEpoch = Features.Epoch,
            FinalizedFeatures = Features.Finalized,
        };

    // Letters, digits, dots and dashes, the latter two not at the ends (KIP-511).
    private static bool IsSoftwareWord(string text) =>
        text.Length > 0
        && char.IsAsciiLetterOrDigit(text[0])
        && char.IsAsciiLetterOrDigit(text[^1])
        && text.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-');
}
