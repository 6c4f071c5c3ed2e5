// Writes numbers with franz-go and reads each back in a group, until it is ended. It logs in with tokens from $TOKEN_URL.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/oauth"
	"golang.org/x/oauth2/clientcredentials"
)

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

// The provider is away for a moment when it changes its key.
func authenticate(ctx context.Context) (oauth.Auth, error) {
	provider := clientcredentials.Config{ClientID: "shop", ClientSecret: "secret", TokenURL: os.Getenv("TOKEN_URL")}
	for attempt := 0; ; attempt++ {
		token, err := provider.Token(ctx)
		if err == nil {
			return oauth.Auth{Token: token.AccessToken, Extensions: map[string]string{"logicalCluster": "ignored"}}, nil
		}
		if attempt == 100 {
			return oauth.Auth{}, err
		}
		time.Sleep(100 * time.Millisecond)
	}
}

func main() {
	ctx := context.Background()
	client, err := kgo.NewClient(kgo.SeedBrokers(strings.Split(os.Getenv("BOOTSTRAP"), ",")...), kgo.ClientID("franz-go"), kgo.DialTLS(),
		kgo.SASL(oauth.Oauth(authenticate)), kgo.DefaultProduceTopic("franz-go"), kgo.ConsumeTopics("franz-go"), kgo.ConsumerGroup("franz-go"))
	must(err)
	for number := 0; ; number++ {
		must(client.ProduceSync(ctx, kgo.StringRecord(strconv.Itoa(number))).FirstErr())
		fetches := client.PollFetches(ctx)
		must(fetches.Err())
		fetches.EachRecord(func(record *kgo.Record) { fmt.Println(string(record.Value)) })
		time.Sleep(100 * time.Millisecond)
	}
}
