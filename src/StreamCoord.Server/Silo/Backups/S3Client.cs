using System.Net;
using System.Xml;
using System.Xml.Linq;
using StreamCoord.Silo.Options;

namespace StreamCoord.Silo.Backups;

/// <summary>Sends requests to one bucket, and retries temporary failures. Failures are <see cref="IOException"/>s. Thread-safe.</summary>
internal sealed class S3Client(Uri bucket, S3Settings settings, TimeProvider time)
{
    private const int AttemptsMax = 4;
    private const int ResponseBytesMax = 8 * 1024 * 1024;

    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(500);
    private static readonly HttpClient Http = new(
        new SocketsHttpHandler { AllowAutoRedirect = false, ConnectTimeout = TimeSpan.FromSeconds(15) }
    )
    {
        Timeout = TimeSpan.FromMinutes(10),
        MaxResponseContentBufferSize = ResponseBytesMax,
    };

    /// <summary>Returns a successful response, which the caller owns.</summary>
    public async Task<HttpResponseMessage> SendAsync(S3Request request, CancellationToken stop)
    {
        for (int attempt = 1; ; attempt++)
        {
            try
            {
                using HttpRequestMessage message = request.Sign(bucket, settings, time.GetUtcNow());
                HttpResponseMessage response = await Http.SendAsync(message, request.Completion, stop);
                if (response.IsSuccessStatusCode)
                {
                    return response;
                }
                using (response)
                {
                    if (
                        attempt == AttemptsMax
                        || response.StatusCode is < HttpStatusCode.InternalServerError and not HttpStatusCode.TooManyRequests
                    )
                    {
                        throw Refused(request, response, await TryReadAsync(response, stop));
                    }
                }
            }
            catch (Exception failure) when (failure is HttpRequestException or OperationCanceledException && !stop.IsCancellationRequested)
            {
                if (attempt == AttemptsMax)
                {
                    throw new IOException($"{bucket} cannot be reached: {failure.GetBaseException().Message}", failure);
                }
            }
            await Task.Delay(RetryDelay * attempt, time, stop);
        }
    }

    /// <summary>Returns the document in a successful response. S3 can also report an error with the status 200.</summary>
    public async Task<XElement> QueryAsync(S3Request request, CancellationToken stop)
    {
        using HttpResponseMessage response = await SendAsync(request, stop);
        XElement? document = await TryReadAsync(response, stop);
        return document is { Name.LocalName: not "Error" } ? document : throw Refused(request, response, document);
    }

    private static async Task<XElement?> TryReadAsync(HttpResponseMessage response, CancellationToken stop)
    {
        await response.Content.LoadIntoBufferAsync(ResponseBytesMax, stop);
        try
        {
            // Servers send spaces to keep a slow request alive.
            using var reader = XmlReader.Create(new StringReader((await response.Content.ReadAsStringAsync(stop)).TrimStart()));
            return XElement.Load(reader);
        }
        catch (XmlException)
        {
            return null;
        }
    }

    // Other elements of an error can repeat the session token.
    private IOException Refused(S3Request request, HttpResponseMessage response, XElement? error) =>
        new(
            $"{request.Method} {bucket}{request.Key} failed with status {(int)response.StatusCode}: "
                + (
                    error?.Element("Code") is { } code
                        ? $"{code.Value}: {error.Element("Message")?.Value}"
                        : "This is not an S3 response. Check the endpoint."
                )
        );
}
