using Amazon;
using Amazon.Runtime;
using Amazon.S3;

namespace StreamCoord.Silo.Options;

/// <summary>How to reach a bucket. Immutable. Not a record, which would print the keys.</summary>
internal sealed class S3Settings
{
    private const int RetriesMax = 3;
    private const string NoEncryption = "none";
    private const string Kms = "aws:kms";

    private static readonly TimeSpan RequestTimeout = TimeSpan.FromMinutes(10);

    /// <summary><c>Backup:S3:Endpoint</c>: an S3-compatible server; otherwise AWS_ENDPOINT_URL_S3, AWS_ENDPOINT_URL or Amazon S3.</summary>
    public string? Endpoint { get; init; }

    /// <summary><c>Backup:S3:Region</c>: the bucket's region; otherwise AWS_REGION, AWS_DEFAULT_REGION or us-east-1.</summary>
    public required string Region { get; init; }

    /// <summary><c>Backup:S3:AccessKeyId</c>: the access key; otherwise AWS_ACCESS_KEY_ID.</summary>
    public string? AccessKeyId { get; init; }

    /// <summary><c>Backup:S3:SecretAccessKey</c>: the secret key; otherwise AWS_SECRET_ACCESS_KEY.</summary>
    public string? SecretAccessKey { get; init; }

    /// <summary><c>Backup:S3:StallTimeoutMs</c>: how long a transfer may stall before it is resumed or retried.</summary>
    public required TimeSpan StallTimeout { get; init; }

    /// <summary><c>Backup:S3:UseCredentialChain</c>: lets the AWS SDK find the keys, such as those of the machine's role.</summary>
    public bool UsesCredentialChain { get; init; }

    /// <summary><c>Backup:S3:ServerSideEncryption</c>: how the bucket is asked to encrypt each upload.</summary>
    public string? ServerSideEncryption { get; init; }

    /// <summary><c>Backup:S3:KmsKeyId</c>: the KMS key with which the bucket encrypts; it makes aws:kms the default.</summary>
    public string? KmsKeyId { get; init; }

    /// <summary>AWS_SESSION_TOKEN, if the access key is also from the environment.</summary>
    public string? SessionToken { get; init; }

    /// <summary>Reads the values without checking them: the variables may be meant for another program.</summary>
    public static S3Settings Read(SettingsReader settings)
    {
        string? key = settings.Text("Backup:S3:AccessKeyId")?.Trim();
        string? kmsKey = settings.Text("Backup:S3:KmsKeyId")?.Trim();
        string encryption = settings.Word(
            "Backup:S3:ServerSideEncryption",
            kmsKey is null ? NoEncryption : Kms,
            [NoEncryption, "AES256", Kms, $"{Kms}:dsse"]
        );
        return new S3Settings
        {
            Endpoint = settings.Text("Backup:S3:Endpoint", accepted: "a URL")
                ?? Variable("AWS_ENDPOINT_URL_S3")
                ?? Variable("AWS_ENDPOINT_URL"),
            Region = settings.Text("Backup:S3:Region")?.Trim() ?? Variable("AWS_REGION") ?? Variable("AWS_DEFAULT_REGION") ?? "us-east-1",
            AccessKeyId = key ?? Variable("AWS_ACCESS_KEY_ID"),
            SecretAccessKey = settings.Text("Backup:S3:SecretAccessKey")?.Trim() ?? Variable("AWS_SECRET_ACCESS_KEY"),
            StallTimeout = TimeSpan.FromMilliseconds(settings.Number("Backup:S3:StallTimeoutMs", 30_000, 100, 3_600_000)),
            UsesCredentialChain = settings.Flag("Backup:S3:UseCredentialChain", false),
            ServerSideEncryption = encryption == NoEncryption ? null : encryption,
            KmsKeyId = kmsKey,
            SessionToken = key is null ? Variable("AWS_SESSION_TOKEN") : null,
        };
    }

    /// <summary>Checks the values, and returns a client for a bucket. Does not access it.</summary>
    /// <exception cref="StartRefusedException">A value is wrong or missing.</exception>
    public IAmazonS3 CreateClient(string bucket)
    {
        if (!UsesCredentialChain && (AccessKeyId is null || SecretAccessKey is null))
        {
            throw new StartRefusedException(
                $"The bucket '{bucket}' needs keys. Set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, "
                    + "or StreamCoord:Backup:S3:AccessKeyId and StreamCoord:Backup:S3:SecretAccessKey, "
                    + "or StreamCoord:Backup:S3:UseCredentialChain."
            );
        }
        if (Region.Length == 0 || !Region.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_'))
        {
            throw SettingsReader.Refuse("Backup:S3:Region", Region, "expected a name such as eu-west-1");
        }
        if (KmsKeyId is not null && ServerSideEncryption?.StartsWith(Kms, StringComparison.Ordinal) != true)
        {
            throw SettingsReader.Refuse("Backup:S3:KmsKeyId", KmsKeyId, $"it needs StreamCoord:Backup:S3:ServerSideEncryption={Kms}");
        }
        var config = new AmazonS3Config
        {
            // Many S3-compatible servers reject the SDK's own checksums. The signature covers the body anyway.
            RequestChecksumCalculation = RequestChecksumCalculation.WHEN_REQUIRED,
            ResponseChecksumValidation = ResponseChecksumValidation.WHEN_REQUIRED,
            DefaultConfigurationMode = DefaultConfigurationMode.Standard,
            Timeout = RequestTimeout,
            MaxErrorRetry = RetriesMax,
        };
        if (Endpoint is null)
        {
            config.RegionEndpoint = RegionEndpoint.GetBySystemName(Region);
        }
        else
        {
            (config.ServiceURL, config.AuthenticationRegion, config.ForcePathStyle) = (CheckEndpoint(Endpoint), Region, true);
        }
        return UsesCredentialChain
            ? new AmazonS3Client(config)
            : new AmazonS3Client(
                SessionToken is null
                    ? new BasicAWSCredentials(AccessKeyId, SecretAccessKey)
                    : new SessionAWSCredentials(AccessKeyId, SecretAccessKey, SessionToken),
                config
            );
    }

    private static string CheckEndpoint(string endpoint) =>
        Uri.TryCreate(endpoint, UriKind.Absolute, out Uri? url)
        && url is { Scheme: "http" or "https", UserInfo: "", Query: "", Fragment: "" }
            ? url.AbsoluteUri
            : throw new StartRefusedException(
                "StreamCoord:Backup:S3:Endpoint, or AWS_ENDPOINT_URL, must be an http:// or https:// URL without credentials."
            );

    private static string? Variable(string name) =>
        Environment.GetEnvironmentVariable(name)?.Trim() is { Length: > 0 } value ? value : null;
}
